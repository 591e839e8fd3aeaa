# The keys of a node file that 0.2.0 knows and that the frozen nodes do not use.
cluster: other
node: n3
join: yes
data_dir: other
peer: uv://10.9.0.1:7510
client: ["tcp://10.9.0.1:7511", "ipc://client.sock"]
nodes:
  n1: {peer: "tcp://127.0.0.1:7520", client: "tcp://127.0.0.1:7521"}
  n2: {peer: "tcp://127.0.0.1:7530", client: "tcp://127.0.0.1:7531"}
insecure: yes
scrub_every: 1h
clock_tolerance: 3s
election_timeout: 2s
heartbeat: 100ms
map_size: 2GiB
trailing_entries: 512
allowed_dirs: [.]
allowed_addresses: [127.0.0.0/8, "2001:db8::/32"]
audit_export: {file: audit.jsonl, size: 1MiB, keep: 2, syslog: "udp://127.0.0.1:1"}
traces: {url: "https://127.0.0.1:1/v1/traces", ca: pki/ca.pem}
intake: {dir: a, done_dir: b, failed_dir: c, lenient: [blocking], as: payroll}
key_command: [/bin/cat, pki/storage.key]
log: {format: json, level: info, levels: {upload: warn}}
metrics: {per_shard: all}
limits: {requests_per_second: 500}
audit_dir: d
audit_retention: 3653d
