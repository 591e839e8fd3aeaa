"""vsftpd as the bank's server for FTP with TLS: on a loopback port, with a certificate of its own, ended by the test."""

import getpass
import os
import socket
import subprocess

import harness
from harness import check, until
from sshd import end_tree

VSFTPD = os.path.join(os.environ.get("SHARDGATE_CACHE", "/var/cache/shardgate"), "vsftpd/usr/sbin/vsftpd")


class Vsftpd:
    """Its directory is the nodes' secrets_dir, too: who has "password" there may log in. is_clear: also without TLS, for
    those who read along. name: the host name in its certificate, in place of the address."""

    def __init__(self, cluster, place="ftpd", address="127.0.0.1", is_clear=False, name=None):
        check(os.access(VSFTPD, os.X_OK), f"{VSFTPD} is not there: scripts/deps gets it")
        self.dir = os.path.join(cluster.dir, place)
        os.makedirs(self.dir, mode=0o700)
        self.address, self.is_clear = address, is_clear
        forced = "NO" if is_clear else "YES"
        self.port = harness._free_ports(1)[0]
        with open(self.path("password"), "w", encoding="ascii") as f:
            f.write("open for the bank\n")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=test",
                        "-addext", f"subjectAltName=DNS:{name}" if name else f"subjectAltName=IP:{address}", "-keyout", self.path("server.key"), "-out",
                        self.path("server.crt")], check=True, capture_output=True)
        for name in ("password", "server.key", "server.crt"):
            os.chmod(self.path(name), 0o600)
        with open(self.path("config"), "w", encoding="ascii") as f:
            listen = "listen=NO\nlisten_ipv6=YES\nlisten_address6" if ":" in address else "listen=YES\nlisten_address"
            f.write(f"{listen}={address}\nlisten_port={self.port}\nbackground=NO\n"
                    f"run_as_launching_user=YES\nftp_username={getpass.getuser()}\nanonymous_enable=YES\n"
                    f"local_enable=NO\nanon_root={cluster.dir}\nwrite_enable=YES\nanon_upload_enable=YES\n"
                    "anon_mkdir_write_enable=YES\nanon_other_write_enable=YES\nanon_world_readable_only=NO\n"
                    f"anon_umask=022\nsecure_email_list_enable=YES\nemail_password_file={self.path('password')}\n"
                    "seccomp_sandbox=NO\nisolate=NO\nisolate_network=NO\nssl_enable=YES\nallow_anon_ssl=YES\n"
                    f"force_anon_logins_ssl={forced}\nforce_anon_data_ssl={forced}\n"
                    f"rsa_cert_file={self.path('server.crt')}\n"
                    f"rsa_private_key_file={self.path('server.key')}\nxferlog_enable=YES\nlog_ftp_protocol=YES\n"
                    f"vsftpd_log_file={self.path('log')}\n")
        self.proc = None
        cluster.watched.append(self)
        self.start()

    def path(self, name):
        return os.path.join(self.dir, name)

    def start(self):
        with open(self.path("out"), "w", encoding="ascii") as out:
            self.proc = subprocess.Popen([VSFTPD, self.path("config")], stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                         preexec_fn=harness._die_with_parent)
        until("vsftpd listens", self.listens)

    def listens(self):
        with open(self.path("out"), encoding="utf-8", errors="replace") as f:
            check(self.proc.poll() is None, f"vsftpd ended: {f.read()}")
        with socket.socket(socket.AF_INET6 if ":" in self.address else socket.AF_INET) as s:
            return s.connect_ex((self.address, self.port)) == 0

    def kill(self):
        """With its connections."""
        end_tree(self.proc)

    def close(self):
        if self.proc.poll() is None:
            self.kill()

    def endpoint(self, cluster, bank, settle="60s", more="", port=None):
        """The keys of an endpoint for the directories of this bank; port: of a way there."""
        inbox, staging = (os.path.relpath(path, cluster.dir) for path in (bank.inbox, bank.staging))
        kind, ca = ("ftp", "") if self.is_clear else ("ftps", "ca: server.crt, ")
        return (f'{{kind: {kind}, host: "{self.address}", '
                f"port: {port or self.port}, user: anonymous, password: password, {ca}"
                f"drop_dir: {inbox}, staging_dir: {staging}, settle: {settle}{more}}}")
