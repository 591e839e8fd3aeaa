# Every key of a cluster file that 0.1.0 knows.
endpoints:
  bank-e: {kind: directory, drop_dir: e/inbox, staging_dir: e/staging, rate_limit: 64KiB/s, confirm: readback,
           verify_window: 12h, settle: 30s}
originators:
  globex: {company_name: GLOBEX, company_id: "9876543210", discretionary: PAYROLL}
calendars:
  fed: {holidays: federal-reserve, extra: [2026-12-24]}
shards:
  "123000042":
    endpoint: bank-e
    destination_name: FIFTH FABLE BANK
    origin: "ab34567890"
    origin_name: GLOBEX
    odfi: "12300004"
    originators: [globex]
    replicas: [n1, n2, n3]
    preferred: n2
    windows: {zone: America/Chicago, on: banking-days, calendar: fed, at: [{name: ND, close_at: "16:00", upload_by: "16:30"}]}
    missed_window: upload_late_until 18:00
    file_name: "{routing_number}-{origin}-{date:%y%j}-{window}-{modifier}-{sequence}.ach"
    output: {line_ends: crlf, encoding: none}
    limits: {max_lines: 5000, max_file_cents: 100000000, same_day_max_cents: 5000000}
    balanced: false
defaults: {unknown_routing_number: refuse}
