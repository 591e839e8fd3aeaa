# The answers of the HTTP API and the payloads of webhooks. scripts/docs turns this file into docs/openapi.yaml, and
# tests/cluster/test_openapi.py validates real answers against the result.
#
# An entry has a description (doc) and one of these forms:
#
#   keys, with       An object with these keys, and with the keys of the entries that "with" names. Entries whose names
#                    begin with a lowercase letter only lend their keys and are not published. transfer_fields stands for
#                    the fields of proto/transfer.def. "may_have" names entries whose keys are all optional here.
#   table, values    A string out of a table in the source (api_types.c), or out of the listed values, or both.
#   any              One of the named schemas.
#   raw              A JSON Schema as it is.
#
# A key is "name: TYPE Description." It is always present unless its name ends in "?". TYPE is the name of an entry, a
# basic type (openapi.py), or a choice like (a|b). "[]" after it makes an array, and a final "?" allows null.

# --- Shared parts ---------------------------------------------------------------------------------------------------

document:
  keys:
    v: int The version of the document's format, always 1.
page:
  with: [document]
  keys:
    next: int The value of `from` for the next page.
    more: bool Whether there is a next page. A page may be empty although more follow.
answered:
  with: [document]
  keys:
    answered_by: text The node that answered, from what it knows.
sums:
  keys:
    debit_cents: int The sum of the debits, in cents.
    credit_cents: int The sum of the credits, in cents.
Money:
  doc: A number of payments and their sums.
  keys:
    entries: int The number of payments.
  with: [sums]
Document:
  doc: Any JSON object. No operation uses this schema; it remains for clients that refer to it.
  raw: {type: object, deprecated: true}
Role: {doc: A role of a user or service., table: role}
Rule: {doc: A rule of `shardgate ach check`., table: ach_rule}
AccountType: {doc: The type of a receiver's account., table: account_type}

ErrorCode:
  doc: A stable word for the kind of error.
  table: error
  values: [unauthenticated, method, type, rejected, tooold, toooften]
Problem:
  doc: An error (RFC 9457). An error about a submitted payment or file also has the keys of its result.
  keys:
    type: text A URN that ends in the code.
    title: text A short summary.
    status: int The HTTP status.
    code: ErrorCode
    detail: text What went wrong, and what to do about it.
    outcome?: text The outcome of the submitted payment or file.
  may_have: [Result, SubmittedFile]

# --- Submitting -----------------------------------------------------------------------------------------------------

Outcome:
  doc: >-
    What became of a submitted payment. `folded` is an idempotent replay. After `unavailable` and `unknown`, send the
    same payment again. A dry run says `valid` in place of `accepted`.
  values: [accepted, folded, valid, rejected, refused, unavailable, unknown]
RejectCode:
  doc: Why a payment was rejected. `conflict` is an id that has other content, and `tooold` an id past its retention.
  values: [rejected, conflict, tooold]
FieldError:
  doc: One error in a rejected payment.
  keys:
    field?: text The invalid field, unless the error is about no single one.
    rule: Rule
    message: text What is wrong.
NextWindow:
  doc: A window that has not closed yet.
  keys:
    name: text The window's name.
    closes_at: time Its cutoff.
Result:
  doc: The result of one submitted payment.
  keys:
    id: text The payment's id.
    shard: aba? Its routing number, or null if that was invalid.
    outcome: Outcome
    index: int The log index of its first acceptance, or 0.
    line: int Its line in the request.
    reason?: text Why it was not accepted, is held, or is not paid.
    rule?: Rule The rule that a rejected payment breaks.
    field?: text The first invalid field of a rejected payment.
    code?: RejectCode
    errors?: FieldError[] All errors of a rejected payment.
    dry_run?: bool Present if this is the answer to a dry run of a single payment.
    state?: (cancelled|abandoned|held) Present if the payment is accepted but will not go out as things stand.
    note?: text A warning about an accepted payment.
    duplicate_of?: text The id or name of the NACHA or CSV file that this payment's batch repeats.
    stream?: text The stream that takes it, if the shard has streams.
    next_window?: NextWindow The window that will take it.
    effective_date?: date The effective entry date that it will get.
counts:
  keys:
    accepted: int The number of accepted payments.
    folded: int The number of idempotent replays.
    rejected: int The number of invalid payments.
    refused: int The number of payments that the caller may not submit.
    unavailable: int The number of payments that were not submitted.
    unknown: int The number of payments whose outcome is unknown.
CsvFile:
  doc: What a submitted CSV file contains. Its sums leave out rows that could not be read.
  with: [sums]
  keys:
    id: text? The file's id, which begins the ids of its payments, or null if the file has an id column.
    entries: int The number of its payments.
    notes: text[] The rows that were skipped, the columns that were ignored, and warnings.
Results:
  doc: The results of a list of payments.
  with: [document, counts]
  keys:
    results: Result[] One result for each payment, in the order of the request.
    valid?: int The number of payments that a dry run would accept.
    dry_run?: bool Present for a dry run.
    file?: CsvFile
Submitted:
  doc: One result for a single JSON object, and a list of results for an array, JSON lines or CSV.
  any: [Result, Results]
Finding:
  doc: An error in a NACHA file.
  keys:
    line: int The line, from 1.
    column: int? The column, or null for the whole line.
    rule: Rule
    text: text What is wrong.
SubmittedFile:
  doc: The result of a submitted NACHA file.
  with: [document, sums]
  may_have: [counts]
  keys:
    routing_number: aba? The shard that gets its payments.
    id: text The file's id, which is also the id of its first payment.
    outcome: (accepted|folded|incomplete|right|refused|cancelled|abandoned|unavailable|unknown) What became of it. A dry run that passes says `right`.
    entries: int The number of its payments.
    results?: Result[] The payments that were neither accepted nor replays.
    findings?: Finding[] Why the file was refused.

# --- Payments -------------------------------------------------------------------------------------------------------

PaymentState:
  doc: The state of a payment. `changed` means that it was paid and got a notification of change (NOC).
  table: transfer_state
  values: [returned, prenote_failed, changed, reconciled]
PaymentStatus:
  doc: Whether a payment's money has moved. See reference/statuses.md.
  table: payment_status
ItemSummary:
  doc: A return or NOC of a payment. Only `item` remains after its retention.
  keys:
    item: int Its item number.
    code?: text The return or change code, such as R01.
    reason?: text The title of that code.
    settled?: date? The day on which it settled.
    inbound?: int The inbound file that brought it.
Reconciliation:
  doc: The bank's report that it processed a payment as it was sent.
  keys:
    inbound: int The inbound file that reported it.
PaymentRow:
  doc: An accepted payment. The account number is masked unless the request says `reveal`.
  with: [transfer_fields]
  keys:
    state: PaymentState
    status: PaymentStatus
    status_why?: text Why no file may take this pending payment now.
    returnable_until?: date The end of its ordinary return period, if it is sent or settled. Some return codes may come later.
    seq: int Its sequence number in the shard, in order of acceptance.
    index: int The log index of its acceptance.
    accepted_at: time When it was accepted.
    dishonors?: int The item number of the return that this entry dishonors or contests.
    encrypted_with?: int The number of a key that the node lacks. The encrypted fields are then masked or absent.
    stream?: text The stream that takes it.
    traceparent?: text The W3C trace context that it was submitted with.
    file?: int The number of its file.
    trace?: int The last seven digits of its trace number.
    effective_entry_date?: date Its effective entry date in that file.
    cancelled_index?: int The log index of its cancellation.
    held_index?: int The log index of its hold or quarantine.
    held_why?: text Why it is held or quarantined.
    duplicate_of?: text The id of the NACHA file whose batch this payment's batch repeats.
    held_until?: time When its hold expires.
    refused_why?: text Why it was refused after a hold.
    reversed_by?: text The id of its reversal.
    corrected_by?: text The id of the payment that applies its NOC.
    dishonored_by?: text The id of the dishonor of its return.
    retried_by?: text[] The ids of its retries.
    returned?: ItemSummary Its return.
    changed?: ItemSummary Its newest NOC.
    reconciled?: Reconciliation
    open_exceptions?: int The number of open exceptions that say it was returned.
    requeued_from?: int[] The rejected files that it was in before.
Payment:
  doc: One payment.
  with: [document, PaymentRow]
  keys:
    trace_number?: trace Its trace number, once it is in a file.
TraceStep:
  doc: One step in a payment's history.
  keys:
    what: text The step, such as accepted, closed, sealed, uploaded or returned.
    time: time? When it happened.
    index: int? Its log index.
    text: text The details. Empty for a step of the file if the caller lacks the role `read`.
PaymentTrace:
  doc: A payment with its history.
  with: [document, PaymentRow]
  keys:
    file_name?: text The name of its file.
    file_state?: FileState
    window?: text The day and name of its window.
    batch?: int? Its batch number, or null if the node cannot read the file.
    trace_number?: trace? Its trace number, or null if the node cannot read the file.
    attempts?: int The number of attempts to upload its file.
    uploaded_at?: time? When its file reached the bank.
    steps: TraceStep[] Its history, oldest first.
PaymentList:
  doc: A page of payments, in order of acceptance.
  with: [page]
  keys:
    transfers: PaymentRow[] The payments.
FoundPayments:
  doc: A page of matching payments, newest first.
  with: [page]
  keys:
    transfers: PaymentRow[] The payments.
Done:
  doc: A change to a shard that is committed.
  with: [document]
  keys:
    outcome: (done) Always `done`.
    index: int The log index of the change, or 0.
    file: int The number of the file that it concerns, or 0.
    window: text The name of the window that was closed, or empty.
    text: text A remark, or empty.
    payments?: Money The payments that it moves or decides.
    dry_run?: bool True if nothing was changed.
    verb?: text After an approval, the verb that was proposed.
    next_step?: text After an approval, what remains to be done. Absent if the change is complete.
OpenItem:
  doc: Money that has not moved as its sender expects, and needs an operator.
  with: [Money]
  keys:
    id: text Its kind, with its file's number if it has one.
    kind: text The name of its kind.
    since: time? When it opened.
    text: text A sentence with its count and dollars.
    why: text The cause, or empty.
    command: text The command to run next.
OpenItemList:
  doc: A shard's open items.
  with: [document]
  keys:
    open_items: OpenItem[] Those that are not acknowledged.
Proposed:
  doc: A change to a shard that a second person must approve. Nothing is done yet.
  with: [document]
  keys:
    outcome: (proposed) Always `proposed`.
    proposal: text The proposal's id.
Ledger:
  doc: A shard's money over a period. pending_before + accepted + requeued = cancelled + in_files + pending.
  with: [document]
  keys:
    date: date? The requested day, or null for all time.
    from: time? The start of the period, or null for the beginning.
    until: time? The end of the period, or null for now.
    since: time? The time from which single days are known, or null if all are.
    adds_up: bool Whether the equation holds, and the files agree with it.
    pending_before: Money Pending at the start.
    accepted: Money Accepted in the period.
    cancelled: Money Canceled before they were in a file.
    in_files: Money Put into files.
    pending: Money Pending at the end.
    held: Money The pending payments that are held or quarantined.
    quarantined: Money The held payments that are quarantined.
    on_hold: Money In files whose upload needs an operator's decision.
    abandoned: Money In files that were abandoned in the period.
    returned: Money Returned in the period.
    requeued: Money Pending again because the bank rejected their file, or it was withdrawn.
    rejected: Money In files, rejected by the bank, and not requeued.
    paid_elsewhere: Money Canceled here, and recorded as paid outside this cluster.
Limit:
  doc: One originator's use of an exposure limit.
  keys:
    limit: text The limit's name.
    originator: text The originator.
    stream: text The stream that it applies to, or empty for all.
    side: (credit|debit|both) The payments that count.
    days: int The number of days that count.
    used_cents: int The amount used.
    soft_cents: int? The amount above which payments are held.
    hard_cents: int? The amount above which payments are rejected.
LimitList:
  doc: A shard's exposure limits.
  with: [document]
  keys:
    limits: Limit[] One row for each limit and originator.

# --- Windows and files ----------------------------------------------------------------------------------------------

WindowState: {doc: The state of a window after its cutoff., table: window_state}
Window:
  doc: A window that has closed.
  with: [Money]
  keys:
    day: date Its day, in the shard's time zone.
    name: text Its name.
    state: WindowState
    scheduled: time? Its scheduled cutoff, or null for a manual window.
    closed_at: time? When it closed.
    upload_by: time? When its files are due at the bank.
    manual: bool Whether an operator closed it.
    late: bool Whether it closed late.
    hold: bool Whether the uploads of its files are paused.
    files: int The number of its files.
    index: int The log index of its closing.
    streams?: text[] The streams that it serves.
WindowList:
  doc: A page of closed windows, newest first.
  with: [page]
  keys:
    windows: Window[] The windows.
FileState:
  doc: The state of a file. `hold` needs an operator's decision; `stays` belongs to a stream that is never uploaded.
  table: file_state
  values: [stays]
FileAnswer: {doc: The bank's acknowledgment of a file., table: file_answer}
FileResolution: {doc: An operator's decision about an upload that is being carried out., table: file_resolve}
ConfirmWith: {doc: How the bank confirms a file., table: confirm_with}
FileRow:
  doc: A file for the bank.
  with: [Money]
  keys:
    id: int Its number in the shard.
    name: text Its name at the bank.
    window: text The day and name of its window.
    state: FileState
    taken_at?: time When it was fenced for delivery by hand.
    stream?: text Its stream.
    batches: int The number of its batches.
    sha256: text The SHA-256 of its bytes, in hex.
    attempts: int The number of upload attempts.
    built_by: text The node that built it.
    uploaded_at: time? When it reached the bank.
    upload_by: time? When it is due at the bank.
    overdue: bool Whether its upload or confirmation is late.
    confirmation: (confirmed|waits)? The state of the bank's confirmation, or null if none is expected.
    confirm_by: time? When the confirmation is due.
    answer?: FileAnswer
FileList:
  doc: A page of files, newest first.
  with: [page]
  keys:
    files: FileRow[] The files.
Batch:
  doc: A batch of a file.
  with: [Money]
  keys:
    number: int The batch number.
    service_class: int The service class code.
    sec: text The Standard Entry Class code.
    company: text The company name.
    company_id: text The company identification.
    description: text The company entry description.
    effective: text The effective entry date.
FileLink:
  doc: Payments that moved between this file and another one.
  keys:
    file: int The other file's number.
    entries: int The number of payments.
FileDetails:
  doc: One file with its batches.
  with: [document, FileRow]
  keys:
    modifier: text The file ID modifier.
    creation_date: date The file creation date.
    creation_time: text The file creation time, as HH:MM.
    size_bytes: int Its size.
    encrypted_bytes: int? Its size after encryption for the bank.
    encrypted_sha256: text? The SHA-256 of the encrypted file.
    addenda: int The number of addenda records.
    lines: int The number of records.
    entry_hash: int The entry hash.
    offsets: int The number of offset entries in a balanced file.
    trace_start: int The last seven digits of its first trace number.
    settings_version: int The version of the settings that it was built with.
    sealed_at: time When it was sealed.
    sealed_index: int The log index of its sealing.
    events_from: int? The event cursor just before its first event.
    attempt: int The log index of the newest upload attempt, or 0.
    claimed_by: text The node that made that attempt.
    term: int? The Raft term of that attempt.
    cancel_wanted: bool Whether an operator has asked to cancel it.
    resolve: FileResolution?
    abandoned_at: time? When it was abandoned.
    verified: bool Whether the outcome is verified and the staging files are removed.
    pushing_since: time? When a direct upload began.
    withdrawn?: bool It has a payment that is no longer allowed. Its other payments go into a new file.
    sent_again: text The reason given for sending it again, or empty.
    reason: text Why it is on hold or abandoned, or empty.
    evidence: text? How Shardgate knows that the bank has it.
    evidence_text: text? The same in plain words.
    totals_file: int? The file that reports its totals.
    totals_of: int? The file whose totals this one reports.
    waits_for: int? The file that must be uploaded first.
    confirm_with: ConfirmWith
    confirmed_at: time? When the bank confirmed it.
    confirmed_why: text The source of the confirmation, or empty.
    answered_at: time? When the bank's acknowledgment arrived.
    answer_reason: text The reason in that acknowledgment, or empty.
    answer_inbound: int? The inbound file with that acknowledgment.
    returned: Money Its payments that were returned.
    reconciled: int The number of its payments that the bank has reconciled.
    requeued: Money Its payments that were requeued.
    requeued_from: FileLink[] The rejected files that it took payments from.
    requeued_into: FileLink[] The files that took its requeued payments.
    to_send?: text The command that uploads a file that is held with its window.
    ask_the_bank?: text The question to ask the bank after an upload with an unknown outcome.
    if_it_has_it?: text The command to run if the bank has the file.
    if_not_send_again?: text The command that sends it again if the bank does not.
    if_not_give_up?: text The command that abandons it if the bank does not.
    batch_totals: Batch[]? Its batches, or null if the node cannot read its bytes.
    waits: text? Why the file is not at the bank yet, such as the last error of its upload.
    sent_bytes: int? The bytes sent so far, during an upload.
Member:
  doc: A payment in a file.
  with: [PaymentRow]
  keys:
    batch: int? Its batch number, or null if the node cannot read the file.
    trace_number: trace? Its trace number in this file, or null if the node cannot read the file.
MemberList:
  doc: A page of a file's payments, in file order.
  with: [page]
  keys:
    members: Member[] The payments.
FileOrMembers:
  doc: The file, or with `members` its payments.
  any: [FileDetails, MemberList]
FileCheck:
  doc: One check of a file.
  keys:
    check: text What was checked.
    ok: bool Whether it passed.
    text: text Why it failed, or empty.
FileVerification:
  doc: A file, compared with what was sealed.
  with: [document, FileRow]
  keys:
    ok: bool Whether every check passed.
    size_bytes: int Its size.
    checks: FileCheck[] The checks.
DatedTotals:
  doc: A file's payments with one effective entry date.
  with: [Money]
  keys:
    date: date The effective entry date.
SpokenTotal:
  doc: A total, to read to the bank.
  keys:
    what: text Which total it is.
    digits: text Its value in digits.
    words: text Its value in words.
FileTotals:
  doc: A file's control totals.
  with: [document, Money]
  keys:
    id: int The file's number.
    name: text The file's name.
    state: FileState
    modifier: text The file ID modifier.
    creation_date: date The file creation date.
    batches: int The number of batches.
    addenda: int The number of addenda records.
    entry_hash: text The entry hash, as ten digits.
    effective_dates: DatedTotals[] The totals by effective entry date.
    say: SpokenTotal[] The totals in digits and words.
RefusedReversal:
  doc: A payment that could not be reversed.
  keys:
    id: text The payment's id.
    reason: text Why not.
FileReversal:
  doc: The progress of reversing a file. While `more` is true, repeat the request with `from`.
  with: [page]
  keys:
    routing_number: aba The shard.
    file: int The file's number.
    entries: int The number of payments in the file.
    accepted: int The number of new reversals.
    folded: int The number of payments that were already reversed.
    rejected: int The number of payments that could not be reversed.
    without_money: int The number of prenotes and zero-dollar entries, which need no reversal.
    requeued: int The number of payments that moved to another file.
    payments: Money The new reversals.
    dry_run: bool Whether nothing was changed.
    refused: RefusedReversal[] The payments that could not be reversed.

# --- Returns, NOCs and inbound files --------------------------------------------------------------------------------

ItemKind: {doc: The kind of an entry that came back from the bank., table: item_kind}
ItemFault: {doc: Why an item is an exception., table: item_fault}
ItemRow:
  doc: A return, notification of change (NOC) or exception.
  keys:
    item: int Its number in the shard.
    kind: ItemKind
    state: (matched|open|accepted|resolved) An exception is open until an operator accepts or resolves it.
    transfer: text? The id of the payment that it names.
    code: text The return or change code, such as R01.
    reason: text The title of that code, or why the item is unreadable.
    side: (credit|debit|) The side of its entry. Empty if it is unreadable.
    amount: int Its amount in cents.
    settled: date? The day on which it settled.
    time: time When it was read.
    inbound: int The inbound file that brought it.
    line: int Its line in that file.
    column?: int The column at which an unreadable item is wrong, or 0.
    rule?: text The rule that an unreadable item breaks.
    trace_number?: trace Its own trace number.
    original_trace_number?: trace The trace number of the payment that it names.
    fault?: ItemFault
    why?: text The fault as a sentence.
    advice?: text What to do about the exception.
    dishonored_by?: text? The id of the entry that dishonors it.
    contested_by?: text? The id of the entry that contests it.
    decided?: time When an operator decided about the exception.
    decided_by?: text Who decided.
    decided_why?: text The reason that was given.
Correction:
  doc: The corrected data of a NOC.
  keys:
    account?: text The account number, masked unless the request says `reveal`.
    rdfi?: text The routing number of the receiver's bank.
    name?: text The receiver's name.
    individual_id?: text The individual identification.
    transaction_code?: int The transaction code.
Item:
  doc: One return, NOC or exception, with the content of its records.
  with: [document, ItemRow]
  keys:
    inbound_name: text? The name of its inbound file.
    records: text Either `read`, or why the keys from its records are absent.
    record?: text The raw record of an unreadable item, with `reveal`.
    account?: text The account number, masked unless the request says `reveal`.
    name?: text The receiver's name.
    individual_id?: text The individual identification.
    rdfi?: aba? The receiver's bank.
    account_type?: AccountType?
    corrected?: Correction
    information?: text The addenda information.
ReturnList:
  doc: A page of returns, newest first.
  with: [page]
  keys:
    returns: ItemRow[] The returns.
NocList:
  doc: A page of notifications of change, newest first.
  with: [page]
  keys:
    changes: ItemRow[] The NOCs.
ExceptionList:
  doc: A page of open exceptions, newest first.
  with: [page]
  keys:
    exceptions: ItemRow[] The exceptions.
Rate:
  doc: One return rate.
  keys:
    returned: int The number of returned debits.
    rate: text? Their share, such as `0.42 %`, or null without debits.
    limit: text The threshold.
OriginatorRates:
  doc: An originator's return rates over the last 60 days.
  keys:
    originator: text The originator.
    debits: int The number of debits sent.
    unauthorized: Rate Unauthorized returns.
    administrative: Rate Administrative returns.
    overall: Rate All returns.
    over: (unauthorized|administrative|overall)[] The rates that are above their threshold.
ReturnRates:
  doc: A shard's return rates.
  with: [document]
  keys:
    rates: OriginatorRates[] One row for each originator.
Dishonor:
  doc: An accepted entry that dishonors a return, or contests a dishonor.
  with: [document]
  keys:
    outcome: (accepted|folded) An idempotent replay is `folded`.
    id: text The entry's id, under which it is listed as a payment.
    item: int The item that it answers.
    window: text? The window that will take it.
    effective_date: date? The effective entry date that it will get.
    held: text? Why it is held.
InboundState: {doc: The state of an inbound file. `same` is a duplicate of an earlier one., table: inbound_state}
InboundKind: {doc: The content of an inbound file. `auto` is not determined yet., table: inbound_kind}
InboundRow:
  doc: A file from the bank.
  keys:
    id: int Its number in the shard.
    name: text Its name at the bank.
    state: InboundState
    kind: InboundKind
    dir: text The directory that it was fetched from, or empty.
    size_bytes: int Its size.
    stored_bytes: int The bytes stored so far.
    sha256: text? The SHA-256 of its bytes, in hex.
    changed_at: time? Its modification time at the bank.
    begun_at: time? When its download began.
    ended_at: time? When it was read to the end, or failed.
    removed_at: time? When its bytes were removed.
    lines: int The number of lines read.
    items: int The number of items found.
    odd: int The number of items that need review.
    incoming?: Money The entries that other banks originated.
    same_as: int? The earlier file with the same bytes.
    by: text Who imported it, or empty.
    reason: text Why it failed, or empty.
InboundFile:
  doc: One file from the bank.
  with: [document, InboundRow]
InboundList:
  doc: A page of inbound files, newest first.
  with: [page]
  keys:
    inbound: InboundRow[] The files.
InboundPoll:
  doc: A poll of the bank's directories has begun.
  with: [document]
  keys:
    routing_number: aba The shard.
    outcome: (LOOKS) Always `LOOKS`.

# --- Events and webhooks --------------------------------------------------------------------------------------------

EventKind: {doc: The kind of an event., table: event_kind}
EventFields:
  doc: The values that an event's text is made of, by name. Empty and zero values are left out.
  raw: {type: object, additionalProperties: {type: [string, integer]}}
Event:
  doc: Something that happened in a shard. The keys that refer to payments are absent once retention has removed those.
  keys:
    cursor: int Its number in the shard. Cursors have no gaps.
    index: int The log index of the change that caused it.
    time: time When it happened.
    kind: EventKind
    subject: text The payment, window or file that it is about, or empty.
    text: text A sentence for people. Its wording may change.
    fields: EventFields
    status?: PaymentStatus
    traceparent?: text The W3C trace context of its payment.
    transfer_id?: text The payment's id, if the event is about one payment.
    trace_number?: trace That payment's trace number, if it had one at the time.
    first_seq?: int For transfer.accepted, the `seq` of the first accepted payment.
    last_seq?: int For transfer.accepted, the `seq` of the last accepted payment.
    file?: int For file.sealed, the file's number.
    first_trace_number?: trace For file.sealed, the trace number of the first payment.
    last_trace_number?: trace For file.sealed, the trace number of the last payment.
EventList:
  doc: A page of events, oldest first.
  with: [page]
  keys:
    events: Event[] The events.
    last: int The cursor of the shard's newest event.
StreamEvent:
  doc: The data of one Server-Sent Event.
  with: [Event]
  keys:
    routing_number: aba The shard.
WebhookEvent:
  doc: An event in a webhook request.
  with: [Event]
  keys:
    id: text The routing number and the cursor. It is the same in every delivery.
EventsPayload:
  doc: Events of one shard, oldest first. An event may be delivered more than once.
  with: [document]
  keys:
    type: (events) Always `events`.
    routing_number: aba The shard.
    events: WebhookEvent[] The events.
ScreeningPayload:
  doc: Payments to screen, with full account numbers.
  with: [document]
  keys:
    type: (screening) Always `screening`.
    routing_number: aba The shard.
    transfers: PaymentRow[] The payments.
ScreeningDecision:
  doc: The decision about one screened payment.
  keys:
    id: text The payment's id.
    decision: (accept|hold|refuse) Release it, leave it to an operator, or cancel it.
    reason?: text The reason, which is shown with the payment.
ScreeningAnswer:
  doc: The answer to a screening request. Payments that it leaves out are sent again.
  keys:
    results: ScreeningDecision[] The decisions.
Webhook:
  doc: A webhook and its progress.
  keys:
    name: text Its name in the configuration.
    state: (level|behind|failing) A webhook that is caught up is `level`.
    url: text Its URL.
    kinds: text[] The kinds and families of events that it gets. Empty for all.
    form: (events|achgateway) The format of its payloads.
    cursor: int The cursor up to which it has its events.
    behind: int The number of events still to send.
    taken: int The number of events delivered.
    taken_at: time? The time of the last delivery.
    failing_since: time? When its deliveries began to fail.
    why: text The last error, or empty.
    given_up: int The number of events that are no longer retried.
    given_up_first?: int The cursor of the first of those.
    given_up_last?: int The cursor of the last of those.
WebhookList:
  doc: A shard's webhooks.
  with: [page]
  keys:
    webhooks: Webhook[] The webhooks.

# --- Webhooks with form: achgateway ---------------------------------------------------------------------------------

gateway_record:
  keys:
    id: text The SHA-1 of a file or an entry, as achgateway computes it. Empty for other records.
GatewayFileHeader:
  doc: A file header record.
  with: [gateway_record]
  keys:
    immediateDestination: text The immediate destination.
    immediateOrigin: text The immediate origin.
    fileCreationDate: text The creation date, as YYMMDD.
    fileCreationTime: text The creation time, as HHMM.
    fileIDModifier: text The file ID modifier.
    immediateDestinationName: text The destination's name.
    immediateOriginName: text The origin's name.
    referenceCode: text The reference code.
gateway_batch_record:
  with: [gateway_record]
  keys:
    serviceClassCode: int The service class code.
    companyIdentification: text The company identification.
    ODFIIdentification: text The originating bank's first eight digits.
    batchNumber: int The batch number.
GatewayBatchHeader:
  doc: A batch header record.
  with: [gateway_batch_record]
  keys:
    companyName: text The company name.
    companyDiscretionaryData: text The company's discretionary data.
    standardEntryClassCode: text The Standard Entry Class code.
    companyEntryDescription: text The company entry description.
    companyDescriptiveDate: text The company's descriptive date.
    effectiveEntryDate: text The effective entry date, as YYMMDD.
    settlementDate: text The settlement date, as a day of the year.
    originatorStatusCode: int The originator status code.
gateway_totals:
  keys:
    entryAddendaCount: int The number of entry and addenda records.
    entryHash: int The entry hash.
    totalDebit: int The sum of the debits, in cents.
    totalCredit: int The sum of the credits, in cents.
GatewayBatchControl:
  doc: A batch control record.
  with: [gateway_batch_record, gateway_totals]
GatewayFileControl:
  doc: A file control record.
  with: [gateway_record, gateway_totals]
  keys:
    batchCount: int The number of batches.
    blockCount: int The number of blocks.
GatewayAddenda05:
  doc: An addenda record with payment-related information.
  with: [gateway_record]
  keys:
    typeCode: text The addenda type code.
    paymentRelatedInformation: text The information.
    sequenceNumber: int The addenda sequence number.
    entryDetailSequenceNumber: int The last seven digits of the entry's trace number.
gateway_answer:
  with: [gateway_record]
  keys:
    typeCode: text The addenda type code.
    originalTrace: text The original entry's trace number.
    originalDFI: text The first eight digits of the original receiving bank.
    traceNumber: text This entry's trace number.
GatewayAddenda98:
  doc: The addenda record of a NOC.
  with: [gateway_answer]
  keys:
    changeCode: text The change code.
    correctedData: text The corrected data.
GatewayAddenda99:
  doc: The addenda record of a return.
  with: [gateway_answer]
  keys:
    returnCode: text The return code.
    dateOfDeath: text The date of death, or empty.
    addendaInformation: text The addenda information.
GatewayObject:
  doc: An object with the keys that moov-io/ach gives it.
  raw: {type: object}
GatewayEntry:
  doc: An entry detail record with its addenda.
  with: [gateway_record]
  keys:
    transactionCode: int The transaction code.
    RDFIIdentification: text The receiving bank's first eight digits.
    checkDigit: text Their check digit.
    DFIAccountNumber: text The full account number.
    amount: int The amount in cents.
    identificationNumber: text The individual identification.
    individualName: text The receiver's name.
    discretionaryData: text The discretionary data.
    addendaRecordIndicator: int 1 if addenda follow.
    traceNumber: text The trace number.
    category: (Forward|Return|NOC|DishonoredReturn|DishonoredReturnContested) The kind of entry.
    addenda05?: GatewayAddenda05[] Its payment-related information.
    addenda02?: GatewayObject Its terminal information.
    addenda98?: GatewayAddenda98
    addenda98Refused?: GatewayObject Its refusal of an NOC.
    addenda99?: GatewayAddenda99
    addenda99Dishonored?: GatewayObject Its dishonor of a return.
    addenda99Contested?: GatewayObject Its contest of a dishonored return.
GatewayBatch:
  doc: A batch.
  keys:
    batchHeader: GatewayBatchHeader
    entryDetails: GatewayEntry[] Its entries.
    batchControl?: GatewayBatchControl
GatewayFile:
  doc: A NACHA file.
  with: [gateway_record]
  keys:
    fileHeader?: GatewayFileHeader
    batches: GatewayBatch[] Its batches.
    IATBatches: GatewayObject[]? Its IAT batches.
    ReturnEntries: GatewayBatch[]? Its batches with returns.
    NotificationOfChange: GatewayBatch[]? Its batches with NOCs.
    validateOpts: GatewayObject The options that moov-io/ach needs to decode it.
    fileControl?: GatewayFileControl
GatewayInbound:
  doc: A file from the bank (ReturnFile, CorrectionFile, PrenoteFile, ReconciliationFile and IncomingFile).
  keys:
    filename: text Its name at the bank.
    file: GatewayFile? The whole file, or null if it is too large.
    returns?: GatewayBatch[] The returned entries. In a ReconciliationFile, a copy of `reconciliations`.
    reconciliations?: GatewayBatch[] The reconciled entries.
    corrections?: GatewayBatch[] The NOCs.
    batches?: GatewayBatch[] The prenotes.
GatewayReconciled:
  doc: One entry of a reconciliation file (ReconciliationEntry).
  keys:
    filename: text The file's name at the bank.
    batchHeader: GatewayBatchHeader
    entry: GatewayEntry
GatewayUploaded:
  doc: A submitted file has reached the bank (FileUploaded).
  keys:
    fileID: text The id that it was submitted with.
    shardKey: text The shard key that it was submitted with.
    filename: text The name of the uploaded file.
    uploadedAt: time When it was uploaded.
gateway_names:
  keys:
    id: text The id that the file was submitted with.
    shardKey: text The shard key that it was submitted with.
GatewayCancelled:
  doc: A submitted file was canceled (FileCancellationResponse).
  with: [gateway_names]
  keys:
    successful: bool Always true.
GatewayQueueFile:
  doc: The names of a submitted file.
  with: [gateway_names]
  keys:
    file: nothing Always null.
GatewayInvalid:
  doc: A submitted file, or one of its payments, will not go out (InvalidQueueFile).
  keys:
    file: GatewayQueueFile
    error: text Why not.
    hostname: text The node that sent this event.
GatewayEvent:
  doc: The event of the payload's type.
  any: [GatewayUploaded, GatewayCancelled, GatewayInvalid, GatewayInbound, GatewayReconciled]
GatewayPayload:
  doc: One event in achgateway's format.
  keys:
    type: (FileUploaded|FileCancellationResponse|InvalidQueueFile|ReturnFile|CorrectionFile|PrenoteFile|ReconciliationFile|ReconciliationEntry|IncomingFile) The event's type.
    event: GatewayEvent

# --- Shards ---------------------------------------------------------------------------------------------------------

EndpointClass:
  doc: What an endpoint guarantees about uploads. With `full`, each file arrives exactly once without an operator.
  table: bank_class
ShardRow:
  doc: A shard, as the answering node's replica knows it.
  keys:
    routing_number: aba Its routing number.
    leader: text? The node that leads it.
    term: int The Raft term.
    commit_index: int The commit index.
    applied_index: int The last applied log index.
    pending_entries: int The number of pending payments.
    pending_debit_cents: int The sum of the pending debits.
    pending_credit_cents: int The sum of the pending credits.
    held_entries: int The number of held payments.
    state: (ok|no-leader|stopped|rebuilding) The state of this replica.
    why: text Why it is stopped, or empty.
    next_close: time? The next cutoff. Only the leader knows it.
ShardList:
  doc: The shards that the caller may see, in order of routing number.
  with: [page, answered]
  keys:
    shards: ShardRow[] The shards with a replica on the answering node.
    elsewhere: aba[] The shards without one.
Replica:
  doc: A replica of a shard.
  keys:
    node: text Its node.
    role: (leader|follower|standby|voter) Its role. Only a data directory says `voter`, because it cannot know who leads.
    match_index: int? The last log index that it has.
    lag: int? The number of entries that it lacks.
    state: (ok|installing|rebuilding|unreachable|offline) Its state. Only a data directory says `offline`.
    term?: int? Its Raft term. This key and those below are present for the answering node's replica. The command line adds them for each replica that answers.
    last_index?: int? The last index of its log.
    commit_index?: int? Its commit index.
    applied_index?: int Its last applied index.
    lane?: int The lane that it runs on.
    size_bytes?: int? The size of its log, rows and cached files. Only the command line asks for it.
    size_is_partial?: bool Whether the replica was too large to count, so that `size_bytes` is a lower bound.
LeaderChange:
  doc: A change of a shard's leader, as a replica saw it.
  keys:
    term: int The Raft term.
    time: time When the replica learned of the new leader.
    leader: text The new leader.
    from: text? The previous leader, if it is known.
    cause: (unknown|startup|timeout|disconnected|handover|shutdown|drained|operator|pinned|preferred|spread|lane|slow|clock|key|endpoint|space) Why it changed. Only the previous leader knows every reason for a transfer, and other replicas may say `handover`.
    text: text The cause in words.
NextCutoff:
  doc: The next window to close.
  keys:
    name: text The window's name.
    closes_at: time Its cutoff.
    pending: Money The shard's pending payments that are not held. Some may be due in a later window.
WaitingFile:
  doc: A file that is not at the bank yet, or a closed window whose files are not all built.
  keys:
    file: int? The file's number, or null for a window.
    state: text The file's state, or `closed` for a window.
    entries?: int The number of entries in the file.
    debit_cents?: int Its total debits.
    credit_cents?: int Its total credits.
    window: text The day and name of its window.
    upload_by: time? When it must be at the bank.
    why: text Why it waits.
Upload:
  doc: An upload in progress.
  keys:
    file: int? The file's number.
    stream?: text Its stream.
    step: text The current step.
    failures: int The number of failures in a row.
    last_error: text The last error, or empty.
    next_try: time? The time of the next try.
    sent_bytes: int The bytes sent so far.
    size_bytes: int The file's size.
ShardTotals:
  doc: A shard's payments of all time.
  keys:
    accepted: Money Accepted payments.
    in_files: Money Payments in files.
    cancelled: Money Canceled payments.
Overdue:
  doc: A file or window that has missed its deadline.
  keys:
    file: int? The file's number, or null if the window is not sealed yet.
    name: text? The file's name.
    window: text The day and name of the window.
    upload_by: time The deadline.
    state: text The file's state, or `closed`, or `unconfirmed`.
Hold:
  doc: A pause of uploads that an operator asked for.
  keys:
    what: (shard|window|file) What is paused.
    window: text? The window.
    file?: int The file's number.
    streams?: text[] The paused streams, unless all are.
    by: text Who asked.
    reason: text Why.
    since: time When it began.
    until: time When it expires.
ShardStream:
  doc: One of a shard's streams of files.
  keys:
    name: text Its name.
    endpoint: text? Its endpoint, or null if its files are never uploaded.
    endpoint_class: EndpointClass?
    origin: text The immediate origin of its files.
    next_window: NextWindow?
    pending: Money Its pending payments.
Shard:
  doc: One shard. The keys that come from its settings are absent until it has them.
  with: [document]
  keys:
    routing_number: aba Its routing number.
    leader: text? The node that leads it.
    term: int The Raft term.
    commit_index: int The commit index.
    applied_index: int The last applied log index.
    replicas: Replica[] Its replicas.
    next_window: NextWindow?
    uploads: Upload[] The uploads in progress.
    pending: Money Pending payments, including held ones.
    held: Money Held and quarantined payments.
    totals: ShardTotals
    overdue: Overdue[] What is late.
    holds: Hold[] Paused uploads.
    endpoint_class: EndpointClass
    endpoint_class_since: time? When the class last changed.
    endpoint_class_why: text Why the class is not `full`, or empty.
    endpoint?: text The name of its endpoint.
    settings_version?: int The version of its settings.
    level?: int Its format version.
    retired?: bool Present if it accepts no new payments.
    test?: bool Present for a test shard.
    retention_days?: int How long it keeps files and payments.
    kept_since?: time? When its oldest remaining file was sealed.
    removed_files?: int The number of files that retention has removed.
    streams?: ShardStream[] Its streams.
    node: text? The node that answered.
    zone: text? The time zone of its windows.
    next_cutoff: NextCutoff?
    waiting: WaitingFile[] The oldest 20 files that are not at the bank yet.
    waiting_count: int The number of all such files.
    leader_changes: LeaderChange[]? The last 8 leader changes, newest first, or null if their record is damaged.
Leader:
  doc: A shard's leader.
  with: [document]
  keys:
    routing_number: aba The shard.
    leader: text? The node that leads it.
    term: int The Raft term.
LeaderTransfer:
  doc: The outcome of a leadership transfer.
  with: [Leader]
  keys:
    outcome: (TRANSFERRED|ALREADY_LEADER|LEADER_CHANGED|TIMED_OUT|UNREACHABLE|LAG_TOO_HIGH|REFUSED_NEAR_CUTOFF|REFUSED_DRAINED|REFUSED_PINNED) What happened.
    took_ms: int How long it took.
    why?: text An explanation.
LedGroup:
  doc: A Raft group that the answering node leads. Only shards have the optional keys.
  keys:
    group: text A routing number, `catalog` or `audit`.
    stays: text Why a drained node still leads it, or empty.
    replicas: text[] The nodes whose replicas are caught up.
    needs: text[] The nodes without which it has no quorum.
    wanted?: bool Whether it is pinned to this node, or prefers it.
    commit_index?: int The commit index.
    accepted?: int The number of payments ever accepted.
    pending?: int The number of pending payments.
    queue_bytes?: int The size of the submissions that wait to be proposed.
    lag?: int The number of entries that the slowest replica lacks.
    p50_us?: int The median latency of recent submissions.
    p99_us?: int The 99th percentile of that latency.
LeaderList:
  doc: What the answering node leads.
  with: [document]
  keys:
    node: text The node.
    drained: bool Whether it is drained.
    slow: bool Whether it gives leadership away because it is slow.
    shards: int The number of shards with a replica on it.
    leads: LedGroup[] The groups that it leads.
ReplicaRebuild:
  doc: The outcome of a request to rebuild a replica.
  with: [document]
  keys:
    routing_number: aba The shard.
    node: text? The replica's node.
    outcome: (REBUILDING|TIMED_OUT) Whether the rebuild began.
    took_ms: int How long that took.
OperationKind: {doc: What an operation does., table: operation_kind}
OperationState: {doc: The state of an operation., table: operation_state}
OperationRow:
  doc: A long-running change to replicas or nodes.
  keys:
    operation: text Its id.
    kind: OperationKind
    state: OperationState
    routing_number: aba? The shard, or null for an operation on a node.
    from: text? The node that loses replicas.
    to: text? The node that gains replicas.
    since: time When it began.
    ended: time? When it ended.
    groups: int The number of Raft groups that it changes.
    groups_done: int The number of those that are finished.
    entries_left: int The log entries still to copy.
    bytes_left: int The snapshot bytes still to copy.
    time_left_ms: int? The estimated time left.
    progress: text What it is waiting for.
    by: text? Who started it.
    reason: text? The reason that was given.
Operation:
  doc: One operation.
  with: [document, OperationRow]
  keys:
    nodes?: text[] The nodes that receive the backup, for a restore.
OperationList:
  doc: The operations that the caller may see, newest first.
  with: [document]
  keys:
    operations: OperationRow[] The operations.
StorageCheck:
  doc: One check of a replica's data.
  keys:
    routing_number: aba The shard.
    what: text What was checked.
    count: int How much was checked.
    ok: bool Whether it is intact.
    text: text The damage, or empty.
Fsck:
  doc: The checks of one replica's data.
  with: [document]
  keys:
    checked: StorageCheck[] The checks.
Hash:
  doc: The digest of one replica's state. Replicas at the same index have the same digest.
  with: [document]
  keys:
    node: text The replica's node.
    routing_number: aba The shard.
    applied_index: int The last applied log index.
    applied_term: int The term of that entry.
    digest: text The digest, in hex.
LogEntry:
  doc: An entry of a shard's Raft log. Only commands have the optional keys.
  keys:
    index: int Its index.
    term: int Its term.
    type: (command|barrier|change|unknown) Its type. A `change` is a membership change.
    bytes: int Its size.
    command?: text The kind of command.
    time?: time? When it was proposed.
    node?: text The node that proposed it.
    summary?: scalar What it is about.
LogEntries:
  doc: A page of a shard's Raft log.
  with: [page]
  keys:
    first: int The index of the oldest entry that the replica has.
    last: int The index of its newest entry.
    entries: LogEntry[] The entries.

# --- Nodes ----------------------------------------------------------------------------------------------------------

NodeState: {doc: The state of a node's process., table: node_state}
MemberState:
  doc: The state of a node, as the answering node sees it.
  table: node_state
  values: [up, down, starting, joins, replaced]
Health:
  doc: Whether a node takes requests.
  with: [document]
  keys:
    cluster: text The cluster's name.
    node: text The node's name.
    state: NodeState
    up: bool Whether it is running and not drained.
    quorum: bool Whether it reaches a majority of the nodes.
    drained: bool Whether it is drained.
    why: text Why it is not ready, or empty.
NodeRow:
  doc: A node. Its counts are null if it is down, or if the caller is limited to routing numbers.
  keys:
    name: text Its name.
    id: int Its Raft id.
    state: MemberState
    leaders: int? The number of shards that it leads.
    replicas: int? The number of its replicas.
    stopped: int? The number of its stopped replicas.
    peer: text Its address for other nodes.
    client: text Its address for clients.
    version: text Its software version.
    build: text A digest of its build.
    started: time? When its process started.
    age_ms: int? The time since it was last heard from.
    identity: text? A digest that identifies its data directory.
    drained: bool Whether it is drained.
    zone: text Its failure zone, or empty.
    stage: (stays|joins|leaves|removed) Whether it is being added or removed.
    votes: bool Whether it votes in the catalog.
    role: (member|standby) Its role.
    behind_ms: int? How far a standby lags.
    level_min: int The oldest format version that it supports.
    level_max: int The newest format version that it supports.
    catalog_version: int The version of its copy of the configuration.
    catalog: text A digest of that copy.
    differs: text How it differs from the answering node, or empty.
NodeList:
  doc: The cluster's nodes.
  with: [answered]
  keys:
    cluster: text The cluster's name.
    sees_all?: bool False if the caller is limited to routing numbers, so that lists are filtered.
    nodes: NodeRow[] The nodes.
LatencyKind: {doc: What a latency measures., table: pace}
Latency:
  doc: A latency of one lane, in microseconds.
  keys:
    lane: int The lane.
    what: LatencyKind
    since: (start|minute) The period.
    count: int The number of samples.
    p50_us: int The median.
    p99_us: int The 99th percentile.
    max_us: int The maximum.
    cpu_p99_us: int The 99th percentile of the CPU time.
    cpu_max_us: int The maximum of the CPU time.
Journal:
  doc: The write-ahead journal of one lane.
  keys:
    lane: int The lane.
    records: int The records written since the start.
    bytes: int The bytes written since the start.
    flushes: int The flushes since the start.
    waiting: int The records that are not in the store yet.
    size_bytes: int The journal's size.
OwnLane:
  doc: A lane that is reserved for one shard.
  keys:
    lane: int The lane.
    routing_number: aba? Its shard, or null if it is free.
Disk:
  doc: The disk of one lane.
  keys:
    lane: int The lane.
    free_bytes: int Its free space.
Node:
  doc: The answering node.
  with: [document, NodeRow]
  keys:
    cluster: text The cluster's name.
    lanes: int The number of its lanes.
    own_lanes: OwnLane[] The lanes for single shards.
    pace: Latency[] Its latencies.
    journals: JournalOrNone[] The journal of each lane.
    clock_ahead_ms: int How far its clock is ahead of the other nodes' clocks. Negative if it is behind.
    disks: Disk[] Its disks.
JournalOrNone:
  doc: A lane's journal, or null if it has none yet.
  any: [Journal, nothing]
NodeLog:
  doc: A node's most recent log lines.
  with: [document]
  keys:
    cluster: text The cluster's name.
    node: text The node's name.
    lines: text[] The lines, oldest first.
Symptom:
  doc: Something that needs attention.
  keys:
    kind: text Its kind, such as node, upload or hold.
    subject: text The node, shard or endpoint that it concerns.
    text: text What is wrong, and what to do.
Attention:
  doc: A problem, with the other symptoms of the same cause.
  with: [Symptom]
  keys:
    count: int The number of symptoms.
    cause?: text A key that is equal for the same cause on every node.
    deliberate?: bool An operator wants it so, and it does not make the cluster degraded.
    more?: Symptom[] Some of the other symptoms.
ShardCounts:
  doc: The number of shards.
  keys:
    total: int All shards.
    without_leader: int The shards without a leader.
UploadTotals:
  doc: The uploads in progress.
  keys:
    files: int The number of files.
    sent_bytes: int The bytes sent so far.
    size_bytes: int Their total size.
Status:
  doc: The cluster's health, as one node sees it.
  with: [answered]
  keys:
    cluster: text The cluster's name.
    health: (healthy|degraded|unavailable) The overall health.
    nodes: NodeRow[] The nodes.
    shards: ShardCounts
    uploads: UploadTotals
    held: Money The held payments of the shards that this node leads.
    attention: Attention[] What needs attention.
DoctorFinding:
  doc: One check of a node or its machine.
  keys:
    state: (OK|WARN|FAIL) The result.
    check: text What was checked.
    text: text What was found, and what to do.
Doctor:
  doc: The checks of a node and its machine.
  with: [document]
  keys:
    cluster: text The cluster's name.
    node: text The node's name.
    findings: DoctorFinding[] The checks.
UpgradeNode:
  doc: A node's readiness for an upgrade.
  keys:
    name: text Its name.
    heard: bool Whether it answers.
    level_min: int The oldest format version that it supports.
    level_max: int The newest format version that it supports.
    program: text Its software version, or empty.
    started: time? When its process started.
    files_missing: int The number of files whose bytes it has not stored yet.
    shards: text The lowest format version of its shards if they lag, or empty.
UpgradeStatus:
  doc: The cluster's format version.
  with: [answered]
  keys:
    level: int The format version in force.
    target: int The newest format version of the answering node.
    state: (done|may be finalized|waits) Whether an upgrade is pending.
    finalized_by_itself: time? When it will be finalized automatically.
    waits_for: text What it is waiting for, or empty.
    nodes: UpgradeNode[] The nodes.
UpgradeFinalized:
  doc: The format version after finalizing.
  with: [document]
  keys:
    level: int The format version in force.
    finalized: bool Whether this request raised it.
    version: int The version of the configuration.
Route:
  doc: A route of this API.
  keys:
    method: (GET|POST|DELETE) Its method.
    path: text Its path.
    args: text[] Its query parameters.
RouteList:
  doc: The routes of this API.
  with: [document]
  keys:
    routes: Route[] The routes.

# --- Configuration --------------------------------------------------------------------------------------------------

Risk: {doc: What a change to the configuration affects., table: risk}
Unnamed:
  doc: The objects that a configuration file leaves out, and that therefore stay as they are.
  keys:
    count: int Their number.
    first: text[] The first of them.
PlanObject:
  doc: One object that a change to the configuration affects.
  keys:
    action: (add|change|remove) What happens to it.
    object_kind: text Its kind, such as shard, endpoint or user.
    name: text Its name.
    new_location?: bool For an endpoint, whether its host or a directory is new.
Plan:
  doc: A change to the configuration that was applied, proposed or only planned.
  with: [document]
  keys:
    applied: bool Whether it is in force. False for a dry run, for a proposal, and if there was nothing to change.
    rejected?: bool True if a proposal was rejected. Then `applied` refers to the rejection, and `changes` were not made.
    changes: text[] One line for each changed object, beginning with +, ~ or -.
    version?: int The version of the configuration. Absent only if a retried removal was already done.
    warnings?: text[] Warnings about the change.
    shards?: aba[] The shards whose settings change.
    differences?: text[][] The changed keys of each object in `changes`.
    objects?: PlanObject[] The objects in `changes`, for programs.
    risks?: Risk[] The risk of each object in `changes`.
    affected_shards?: aba[] The shards whose accepted payments the change affects, as named in `warnings`.
    unnamed?: Unnamed
    operation?: text The id of the operation that it starts or cancels.
    proposal?: text The id of the proposal that a second person must approve.
    role?: Role The role needed to apply it. Only in a check.
    four_eyes?: bool Whether applying it needs a second person. Only in a check.
    verb?: text After an approval, the verb that was proposed.
    next_step?: text After an approval, what remains to be done. Absent if the change is complete.
ConfigVersion:
  doc: A version of the configuration.
  keys:
    version: int Its number.
    time: time When it was applied.
    by: text? Who applied it.
    objects: int The number of objects that it changed.
    changed: text The first of those objects.
ConfigHistory:
  doc: The versions of the configuration, newest first.
  with: [document]
  keys:
    versions: ConfigVersion[] The versions.
ConfigDiff:
  doc: The differences between two versions of the configuration.
  with: [document]
  keys:
    from: int The first version.
    to: int The second version.
    changes: text[] One line for each changed object.
    differences: text[][] The changed keys of each object in `changes`.
endpoint_settings:
  keys:
    name: text The endpoint's name.
    kind: (directory|sftp|ftp|ftps|program) Its kind.
    shards: int The number of the caller's shards that use it.
    drop_dir: text The directory from which the bank takes files.
    staging_dir: text The directory into which files are written first.
    host?: text The server's host.
    port?: int The server's port.
    user?: text The user name at the server.
    connections?: int The most connections at once.
    auth?: text[] The SFTP authentication methods, with the names of their secret files.
    host_keys?: text[] The fingerprints of the pinned SSH host keys.
    tls?: text How an FTP connection is protected.
    encrypt_to?: text[] The GPG keys that files are encrypted to.
    sign_with?: text The GPG key that signs them, or empty.
EndpointReport:
  doc: What one node has seen of an endpoint since the node started.
  keys:
    node: text The node.
    class: EndpointClass
    class_since: time? Since when probes have found that class.
    why: text Why the class is not `full`, or empty.
    reachable: bool? Whether the last request was answered, or null if there was none.
    reachable_since: time? When that last changed.
    probed_at: time? The time of the last probe.
    free_bytes: int? The free space at the endpoint.
    key: text? The fingerprint of the GPG key that expires first.
    key_until: time? When it expires.
    requests: int The number of requests.
    p50_us: int? Their median latency.
    p99_us: int? The 99th percentile of their latency.
    trial: text? The state of the circuit breaker, if it has tripped.
    last_failure_at: time? The time of the last failure. Null for a caller who is limited to routing numbers.
    last_failure: text The last failure, or empty.
EndpointRow:
  doc: An endpoint, as the answering node sees it.
  with: [endpoint_settings, EndpointReport]
EndpointList:
  doc: A page of the endpoints that the caller may see.
  with: [page, answered]
  keys:
    endpoints: EndpointRow[] The endpoints.
EndpointFailure:
  doc: A failed request to an endpoint.
  keys:
    node: text The node that made it.
    time: time When it failed.
    request: text The kind of request.
    text: text The error.
Endpoint:
  doc: One endpoint.
  with: [document, endpoint_settings]
  keys:
    nodes: EndpointReport[] The report of the answering node.
    failures: EndpointFailure[] Its recent failures, newest first.
HostKey:
  doc: A host key that an SFTP server presents. If there is none, only `node` and `why` have values.
  keys:
    node: text The node that asked.
    type: text? The key's type.
    fingerprint: text? Its fingerprint, to verify with the bank.
    pinned: bool? Whether the configuration has it.
    key: text? The key, in the form that the configuration takes.
    why: text Why no key was found, or empty.
HostKeys:
  doc: The host keys of an SFTP server.
  with: [document]
  keys:
    name: text The endpoint's name.
    nodes: HostKey[] The keys.
    failures: EndpointFailure[] Always empty.

# --- Access ---------------------------------------------------------------------------------------------------------

UserRow:
  doc: A user or service.
  keys:
    name: text Its name, such as user/alice or service/payroll.
    roles: Role[] Its roles.
    routing_numbers: aba[] The routing numbers that it is limited to. Empty for all.
    disabled: bool Whether it is disabled.
UserList:
  doc: The users or services that the caller may see.
  with: [document]
  keys:
    users: UserRow[] The users or services.
Token:
  doc: A token, without its secret.
  keys:
    id: text Its id.
    owner: text The user or service that it stands for.
    expires: date Its last day.
    expired: bool Whether that day has passed.
User:
  doc: One user or service, with its tokens.
  with: [document, UserRow]
  keys:
    tokens: Token[] Its tokens.
TokenList:
  doc: The tokens that the caller may see.
  with: [document]
  keys:
    tokens: Token[] The tokens.
ProposalState: {doc: The state of a proposal., table: proposal_state, values: [expired]}
ProposalRow:
  doc: A change that needs a second person's approval.
  keys:
    id: text Its id. That of a shard's proposal begins with the routing number.
    verb: text The verb that was requested.
    state: ProposalState
    by: text Who proposed it.
    made: time When it was proposed.
    expires: time When it expires.
    decided_by: text Who approved or rejected it, or empty.
    role: Role The role needed to decide.
    changes: text[] What it would do.
Proposal:
  doc: One proposal.
  with: [document, ProposalRow]
  keys:
    yaml?: text The proposed objects, for a change to the configuration.
    differences?: text[][] The changed keys of each object, while such a proposal is open.
ProposalList:
  doc: The proposals that the caller may see.
  with: [document]
  keys:
    proposals: ProposalRow[] The proposals.
Decision:
  doc: A decided proposal of a shard, or of the configuration.
  any: [Done, Plan]
AuditKind: {doc: The kind of an audit record., table: audit_kind}
AuditRecord:
  doc: A record of the audit trail.
  keys:
    number: int Its number.
    time: time When it was made.
    kind: AuditKind
    node: text The node that was asked.
    who: text The caller.
    from: text The caller's address, or empty.
    verb: text The verb.
    routing_number: text The shard, or empty.
    subject: text What the request was about.
    reason: text The reason that was given.
    arguments: text A digest of the request's arguments, in hex.
    outcome: text Either `done`, `unknown` or an error code. Empty for a request in an export, where a later record has it.
    text: text Details of the outcome.
    count?: int The number of refused requests that it stands for.
AuditList:
  doc: A page of the audit records that the caller may see, newest first.
  with: [page]
  keys:
    records: AuditRecord[] The records.
AuditLink:
  doc: An audit record with its place in the hash chain.
  with: [AuditRecord]
  keys:
    count: int The number of refused requests that it stands for.
    process: text The id of the process that wrote it, in hex.
    sequence: int Its number within that process.
    act: int For an outcome, the `sequence` of its request.
    chain: text The hash over the previous chain, the number and the record, in hex.
    record: text The record as stored, in hex.
AuditExport:
  doc: A page of the audit trail with its hash chain, oldest first.
  with: [page]
  keys:
    records: AuditLink[] The records.
Key:
  doc: A key that encrypts stored payments.
  keys:
    key: int Its number.
    state: (in use|older|retired) Its state.
    created: time When it was created.
    retired: time? When it was retired.
NodeKeys:
  doc: A node's progress in a key rotation.
  keys:
    node: text The node.
    has: (the key in use|an older key|a key-encryption key|no key|not known) The newest key that it has.
    done: bool Whether all of its data uses the newest key.
    left: int? The number of payments still to re-encrypt.
KeyList:
  doc: The encryption keys.
  with: [answered]
  keys:
    keys: Key[] The keys.
    nodes: NodeKeys[] The nodes.
