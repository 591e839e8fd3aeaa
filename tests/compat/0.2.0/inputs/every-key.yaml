# Every key of a cluster file that 0.2.0 knows.
endpoints:
  folder:
    {kind: directory, drop_dir: e/inbox, staging_dir: e/staging, rate_limit: 64KiB/s, confirm: readback, verify_window: 12h,
     settle: 30s, mode: "0644", rename: posix, on_doubt: hold, final_exists: overwrite, fsync: require, dir_fsync: "off",
     temp_suffix: .tmp, confirm_with: totals-file, confirm_by: 30m,
     totals_file: {name: "{file_name}.ctl", lines: ["{entries},{debit_cents},{credit_cents},{hash}"], send: before}}
  ssh:
    {kind: sftp, host: sftp.example.net, port: 2222, user: acme, host_keys: [], key: id, passphrase: id.pass,
     certificate: id-cert, password: pw, keyboard_interactive: typed, source_address: {n1: 192.0.2.1},
     proxy: {kind: socks5, host: proxy.example.net, port: 1080, user: acme, password: proxy.pw}, legacy: [ssh-rsa],
     make_staging: false, connect_timeout: 5s, request_timeout: 20s, connections: 2, drop_dir: in, staging_dir: tmp,
     confirm_with: ack, confirm_by: "17:30", receipt_dir: acks, ack: {name: "{file_name}.*.ack", text: ACCEPTED},
     gpg: {encrypt_to: [EED8039F1F2A08527223C264F6DD8682B9B2CA46], sign_with: 54E3DE4C66158BBC9B8E2A2F67EC134FA6E93A78,
           keys: bank-keys, passphrase: gpg.pass, armor: true}}
  ssh-steps:
    {kind: sftp, host: 192.0.2.9, user: acme, host_keys: [], auth: [{key: id}, {password: pw}], drop_dir: in, staging_dir: tmp}
  ftp-tls:
    {kind: ftps, host: ftp.example.net, user: acme, password: pw, tls: implicit, ca: bank.pem, certificate: ours.pem,
     key: ours.key, passphrase: ours.pass, epsv: false, drop_dir: in, staging_dir: tmp}
  ftp-clear: {kind: ftp, host: old.example.net, user: acme, password: pw, insecure: true, drop_dir: in, staging_dir: tmp}
  own: {kind: program, drop_dir: in, staging_dir: tmp}
originators:
  globex: {company_name: GLOBEX, company_id: "9876543210", discretionary: PAYROLL, federal_agency: true, sec: [PPD, CCD],
           sides: [credit], offset: {rdfi: "091000019", account: "12345", account_type: checking}}
calendars:
  fed: {holidays: federal-reserve, extra: [2026-12-24], exceptions: {2026-11-27: {ND: "13:00"}, 2026-12-31: closed}}
shards:
  "123000042":
    endpoint: ssh
    destination_name: FIFTH FABLE BANK
    origin: "ab34567890"
    origin_name: GLOBEX
    odfi: "12300004"
    originators: [globex]
    windows: {zone: America/Chicago, on: banking-days, calendar: fed,
              at: [{name: SD, close_at: "09:00", settles_at: "13:00"}, {name: ND, close_at: "16:00", upload_by: "16:30"}]}
    missed_window: hold
    file_name: "{shard_name}-{endpoint}-{originator}-{date:%y%j}{time}-{window:lower}-{index}-{sequence}.ach"
    output: {line_ends: none, encoding: base64, filler: false}
    limits: {max_lines: 50000, max_file_cents: 100000000, same_day_max_cents: 5000000}
    same_day_deadline: "15:00"
    probe_before: 30m
    text: keep
    foreign_batches: pass
    trace_numbers: keep
    hold: [globex]
    exposure: [{name: week, originators: all, stream: rest, side: credit, days: 7, soft_cents: 100, hard_cents: 200}]
    hold_when: [{name: odd, amount_over: 100, first_payment: yes, changed_account: yes, per_receiver_per_day: 2, refuse: yes}]
    refuse_after: [R02, R03]
    streams:
      fast: {match: {originators: [globex], same_day: yes, side: credit, sec: [PPD]}, windows: [SD],
             origin: "1234567890", file_name: "FAST-{sequence}.txt", upload: never, merge: no}
      rest: {endpoint: ftp-tls}
    screening: {url: "https://screen.example.net/", secret: s, ca: s.pem, insecure: false, deadline: 30s, otherwise: accept}
    inbound: [{dir: out, kind: returns, match: "*.ach", after: delete, every: 5m, unpack: true,
               decrypt: true}]
    inbound_lenient: []
    ack_forms: [{lines: ["{name},{answer},{reason}"], pended: [WAIT], rejected: ["NO"], acknowledged: [OK], partly: [SOME]}]
    return_rates: {unauthorized: 0.4, administrative: 2, overall: 10}
    prenote_wait: 4
    lead_days: {credit: 1, debit: 0}
    max_ahead: 60d
    reference: REF1
  "123000055":
    {endpoint: folder, destination_name: SIXTH, origin: "123000055", origin_name: GLOBEX, originators: [globex],
     windows: {zone: UTC}, balanced: true, test: true, retired: false}
defaults: {unknown_routing_number: park, template: "123000055", finalize_upgrade_after: 48h, audit_required: yes}
users:
  admin: {roles: [admin]}
  bob: {roles: [submit, read, reveal, operate, release, configure, audit], routing_numbers: ["123000042"], disabled: true}
  carol: {roles: [admin]}
services:
  payroll: {roles: [submit]}
tokens: {}
four_eyes: [apply, users, release, cancel, keys]
retention: 3000d
retention_export: none
hooks:
  erp: {url: "https://erp.example.net/events", secret: hook, ca: erp.pem, insecure: false, kinds: [file],
        routing_numbers: ["123000042"], retry_for: 24h, form: achgateway}
rdfi_directory: {file: /srv/fedach.txt, unknown: refuse}
