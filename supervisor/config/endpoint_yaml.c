/* The functions that the rows of proto/settings/endpoint.def name. */
#include "supervisor/config/endpoint_yaml.h"

#include "proto/level.h"
#include "proto/settings/settings.h"
#include "supervisor/config/keys_yaml.h"

static bool begin_endpoint(const struct key_input *in)
{
    struct endpoint_settings *e = in->object;
    e->line = (uint32_t)in->pair->line;
    if (!yaml_is_name(in->r, in->pair->line, "endpoint ", e->name)) {
        return false;
    }
    return (in->map->kind == YAML_MAP && yaml_get(in->map, "kind") != NULL) ||
           yaml_fail(in->r, in->pair->line, "endpoint: missing required key kind (such as kind: directory)");
}

/* --- Logging in ----------------------------------------------------------------------------------- */

/* By enum auth_kind minus one: the key that names the secret. */
static const char *const auth_words[] = {"key", "password", "keyboard_interactive"};

/* The secret under the key of its kind, if it is there, with what may stand beside a key. */
static bool read_secret(struct yaml_reader *r, const struct yaml_node *n, enum auth_kind kind,
                        struct sftp_settings *out)
{
    struct auth_settings a = {.kind = kind};
    const char *key = auth_words[kind - 1];
    if (yaml_get(n, key) == NULL) {
        return !r->failed;
    }
    if (out->auth_count == AUTH_MAX) {
        return yaml_fail(r, n->line, "auth: the limit is %d login methods", AUTH_MAX);
    }
    if (!yaml_text(r, n, key, true, SECRET_NAME_SIZE_MAX, &a.secret)) {
        return false;
    }
    if (kind == AUTH_KEY && (!yaml_text(r, n, "passphrase", false, SECRET_NAME_SIZE_MAX, &a.passphrase) ||
                             !yaml_text(r, n, "certificate", false, SECRET_NAME_SIZE_MAX, &a.certificate))) {
        return false;
    }
    out->auth[out->auth_count++] = a;
    return true;
}

/* What belongs to a key stands beside one. */
static bool read_secrets(struct yaml_reader *r, const struct yaml_node *n, struct sftp_settings *out)
{
    static const char *const beside[] = {"passphrase", "certificate"};
    for (size_t i = 0; i < sizeof beside / sizeof beside[0]; i++) {
        const struct yaml_node *it = yaml_get(n, beside[i]);
        if (it != NULL && yaml_get(n, "key") == NULL) {
            return yaml_fail(r, it->line,
                             "%s is allowed only with key. Set key to the name of the private key file",
                             beside[i]);
        }
    }
    return read_secret(r, n, AUTH_KEY, out) && read_secret(r, n, AUTH_PASSWORD, out) &&
           read_secret(r, n, AUTH_KEYBOARD, out);
}

/* auth: a list, one way to log in an item. Without it the same keys stand in the endpoint
 * itself, for the common case of one or two. */
static bool read_auth(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    struct sftp_settings *out = in->object;
    static const char *const known[] = {"key",      "passphrase",           "certificate",
                                        "password", "keyboard_interactive", NULL};
    const struct yaml_node *n = in->node;

    out->auth = arena_array(r->arena, AUTH_MAX, sizeof *out->auth);
    if (!read_secrets(r, in->map, out)) {
        return false;
    }
    if (n == NULL) {
        return out->auth_count > 0 ||
               yaml_fail(r, in->map->line, "missing login method: set key, password or auth");
    }
    if (out->auth_count > 0) {
        return yaml_fail(
            r, n->line,
            "auth: cannot be combined with key or password. Put all login methods in the auth list");
    }
    if (n->kind != YAML_LIST || n->count == 0 || n->count > AUTH_MAX) {
        return yaml_fail(
            r, n->line,
            "auth: expected a list of 1 to %d login methods, such as [{key: FILE}, {password: FILE}]",
            AUTH_MAX);
    }
    for (size_t i = 0; i < n->count; i++) {
        size_t before = out->auth_count;
        if (!yaml_keys(r, n->items[i], "auth", known) || !read_secrets(r, n->items[i], out)) {
            return false;
        }
        if (out->auth_count != before + 1) {
            return yaml_fail(
                r, n->items[i]->line,
                "auth: each item must have exactly one of key, password and keyboard_interactive");
        }
    }
    return true;
}

static void print_auth(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct sftp_settings *s = object;
    struct yaml_writer list = yaml_put_block(w, key->name);
    for (size_t i = 0; i < s->auth_count; i++) {
        struct yaml_writer item = {.out = w->out, .is_flow = true};
        bytes_printf(w->out, "%*s- {", list.indent, "");
        yaml_put_text(&item, auth_words[s->auth[i].kind - 1], s->auth[i].secret);
        yaml_put_text(&item, "passphrase", s->auth[i].passphrase);
        yaml_put_text(&item, "certificate", s->auth[i].certificate);
        bytes_printf(w->out, "}\n");
    }
}

/* --- Connecting ----------------------------------------------------------------------------------- */

/* One text for all nodes, or a map with one a node. */
static bool read_source(const struct key_input *in, struct span *all, struct node_address **each,
                        size_t *count)
{
    struct yaml_reader *r = in->r;
    const struct yaml_node *n = in->node;
    if (n->kind == YAML_SCALAR) {
        return yaml_text(r, in->map, "source_address", false, NAME_SIZE_MAX, all);
    }
    if (n->kind != YAML_MAP || n->count == 0 || n->count > NODES_MAX) {
        return yaml_fail(
            r, n->line,
            "source_address: expected an address, or one per node, such as {n1: ADDRESS, n2: ADDRESS}");
    }
    *each = arena_array(r->arena, n->count, sizeof **each);
    for (size_t i = 0; i < n->count; i++) {
        struct node_address *a = *each + i;
        if (n->pairs[i].value->kind != YAML_SCALAR || n->pairs[i].value->text.n > NAME_SIZE_MAX ||
            n->pairs[i].value->text.n == 0 || n->pairs[i].key.n > NAME_SIZE_MAX || n->pairs[i].key.n == 0) {
            return yaml_fail(r, n->pairs[i].line, "source_address: expected a node name and its address");
        }
        *a = (struct node_address){n->pairs[i].key, n->pairs[i].value->text};
    }
    *count = n->count;
    return true;
}

static bool read_sftp_source(const struct key_input *in)
{
    struct sftp_settings *s = in->object;
    return read_source(in, &s->source_address, &s->source_addresses, &s->source_addresses_count);
}

static bool read_ftp_source(const struct key_input *in)
{
    struct ftp_settings *s = in->object;
    return read_source(in, &s->source_address, &s->source_addresses, &s->source_addresses_count);
}

static void print_sftp_source(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct sftp_settings *s = object;
    yaml_put_text(w, key->name, s->source_address);
    if (s->source_addresses_count == 0) {
        return;
    }
    struct yaml_writer nodes = yaml_put_block(w, key->name);
    for (size_t i = 0; i < s->source_addresses_count; i++) {
        yaml_put_name(&nodes, s->source_addresses[i].node);
        bytes_printf(w->out, " ");
        yaml_print_text(w->out, s->source_addresses[i].address);
        yaml_put_end(&nodes);
    }
}

static void print_ftp_source(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct sftp_settings server = settings_server(object);
    print_sftp_source(w, key, &server);
}

static bool check_proxy_login(const struct key_input *in)
{
    const struct proxy_settings *p = in->object;
    return (p->user.n > 0) == (p->password.n > 0) ||
           yaml_fail(in->r, in->map->line, "proxy: user and password must be set together");
}

static bool read_legacy(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    uint32_t *out = in->member;
    struct span *names = NULL;
    size_t count = 0;
    if (!yaml_texts(r, in->map, "legacy", SSH_LEGACY_ROWS, NAME_SIZE_MAX, &names, &count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        struct bytes known = BYTES_NONE;
        uint32_t before = *out;
        for (size_t k = 0; k < SSH_LEGACY_ROWS; k++) {
            const struct ssh_legacy_row *row = &ssh_legacy_rows[k];
            *out |= span_is(names[i], row->name) ? row->bit : 0u;
            bytes_printf(&known, "%s%s", k == 0 ? "" : ", ", row->name);
        }
        if (*out == before) {
            (void)yaml_fail(r, in->node->line,
                            "legacy: %.*s is unknown or listed twice. Valid algorithms: %.*s",
                            (int)names[i].n, (const char *)names[i].p, (int)known.n, (const char *)known.p);
        }
        bytes_release(&known);
    }
    return !r->failed;
}

static void print_legacy(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct sftp_settings *s = object;
    const char *names[SSH_LEGACY_ROWS];
    for (size_t i = 0; i < SSH_LEGACY_ROWS; i++) {
        names[i] = ssh_legacy_rows[i].name;
    }
    if (s->legacy != 0) {
        yaml_put_set(w, key->name, s->legacy, names, SSH_LEGACY_ROWS, true);
    }
}

static bool default_ftp_port(const struct key_input *in)
{
    struct ftp_settings *s = in->member;
    if (s->port == 0) {
        s->port = s->tls == FTP_TLS_IMPLICIT ? FTPS_IMPLICIT_PORT : FTP_PORT;
    }
    return true;
}

/* --- Files ---------------------------------------------------------------------------------------- */

static bool default_confirm(const struct key_input *in)
{
    struct endpoint_settings *e = in->object;
    /* Reading a file back from a server takes as long as sending it. */
    if (in->node == NULL) {
        e->confirm = e->kind == ENDPOINT_DIRECTORY ? CONFIRM_HASH : CONFIRM_SIZE;
    }
    return true;
}

/* Digits as chmod takes them. */
static bool read_mode(const struct key_input *in)
{
    struct span text = SPAN_NONE;
    uint32_t mode = 0;
    if (!yaml_text(in->r, in->map, "mode", false, 4, &text)) {
        return false;
    }
    for (size_t i = 0; i < text.n; i++) {
        mode = text.p[i] >= '0' && text.p[i] <= '7' ? mode * 8 + (uint32_t)(text.p[i] - '0') : 010000;
    }
    /* We write it, and may read it back. */
    if (text.n < 3 || (mode & 0600) != 0600 || (mode & ~(uint32_t)BANK_FILE_MODE_MAX) != 0) {
        return yaml_fail(in->r, in->node->line,
                         "mode: expected \"0600\" to \"0666\" (the owner must be able to read and write, and "
                         "no one may execute)");
    }
    *(uint32_t *)in->member = mode;
    return true;
}

static void print_mode(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct endpoint_settings *e = object;
    if (e->mode != 0) {
        yaml_put(w, key->name, "\"0%o\"", e->mode);
    }
}

static bool check_suffix(const struct key_input *in)
{
    const struct endpoint_settings *e = in->object;
    return in->node == NULL || endpoint_suffix_is_good(e->temp_suffix) ||
           yaml_fail(in->r, in->node->line,
                     "temp_suffix: expected a dot followed by letters, digits, '-', '_' or '.', such as "
                     ".tmp. The suffixes .wit, .dead and .probe are reserved");
}

static bool check_write_only(const struct key_input *in)
{
    const struct endpoint_settings *e = in->object;
    return !e->write_only || e->rename == RENAME_NONE ||
           yaml_fail(
               in->r, in->node->line,
               "write_only: a rename cannot be verified without checking for files. Also set rename: none");
}

/* As gpg prints it, in groups of four and in small letters, too. */
bool endpoint_read_fingerprint(const struct key_input *in, const char *key, struct span *text)
{
    char *out = arena_room(in->r->arena, GPG_FINGERPRINT_SIZE);
    size_t size = 0;
    bool is_good = true;
    for (size_t i = 0; i < text->n; i++) {
        char c = (char)text->p[i];
        c = c >= 'a' && c <= 'f' ? (char)(c - 'a' + 'A') : c;
        if (c == ' ') {
            continue;
        }
        is_good =
            is_good && size < GPG_FINGERPRINT_SIZE && ((c >= '0' && c <= '9') || (c >= 'A' && c <= 'F'));
        if (is_good) {
            out[size++] = c;
        }
    }
    *text = span_of(out, size);
    return (is_good && size == GPG_FINGERPRINT_SIZE) ||
           yaml_fail(in->r, in->node->line,
                     "%s: expected a full key fingerprint of 40 hexadecimal digits, as 'gpg --show-keys "
                     "FILE' prints it",
                     key);
}

static bool check_gpg(const struct key_input *in)
{
    struct gpg_settings *s = in->member;
    if (s->passphrase.n > 0 && s->sign_with.n == 0) {
        return yaml_fail(in->r, in->node->line,
                         "gpg: passphrase is allowed only with sign_with, the signing key that it unlocks");
    }
    for (size_t i = 0; i < s->encrypt_to_count; i++) {
        if (!endpoint_read_fingerprint(in, "gpg", &s->encrypt_to[i])) {
            return false;
        }
    }
    return s->sign_with.n == 0 || endpoint_read_fingerprint(in, "gpg", &s->sign_with);
}

/* --- The bank's confirmation ---------------------------------------------------------------------- */

/* confirm_by: a time of day, or a span that begins with the upload. */
static bool read_confirm_by(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    struct endpoint_settings *out = in->object;
    const struct yaml_node *by = in->node;
    int minute = 0;

    if (out->confirm_with == CONFIRM_WITH_NONE) {
        return by == NULL || yaml_fail(r, by->line,
                                       "confirm_by is allowed only with confirm_with. Set confirm_with to "
                                       "how the bank confirms a file, or remove confirm_by");
    }
    if (by == NULL) {
        return yaml_fail(r, yaml_get(in->map, "confirm_with")->line,
                         "confirm_with: missing required key confirm_by. Set it to when the bank's "
                         "confirmation is due, such as \"17:30\", or 2h (after the upload)");
    }
    if (yaml_clock_text(by->text, &minute)) {
        out->confirm_by_minute = (uint32_t)minute;
        return minute > 0 || yaml_fail(r, by->line, "confirm_by: expected a time from 00:01 to 23:59");
    }
    return yaml_duration(r, in->map, "confirm_by", &out->confirm_within_ms) &&
           (out->confirm_within_ms > 0 || yaml_fail(r, by->line, "confirm_by: must be greater than 0"));
}

static void print_confirm_by(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct endpoint_settings *e = object;
    if (e->confirm_by_minute != 0) {
        yaml_put_clock(w, key->name, e->confirm_by_minute);
    } else if (e->confirm_within_ms != 0) {
        yaml_put(w, key->name, "%lldms", (long long)e->confirm_within_ms);
    }
}

static bool check_ack(const struct key_input *in)
{
    const struct endpoint_settings *e = in->object;
    const struct yaml_node *dir = yaml_get(in->map, "receipt_dir");
    if (e->confirm_with != CONFIRM_WITH_ACK) {
        const struct yaml_node *one = in->node != NULL ? in->node : dir;
        return one == NULL ||
               yaml_fail(in->r, one->line, "ack and receipt_dir are allowed only with confirm_with: ack");
    }
    if (in->node == NULL) {
        return yaml_fail(in->r, in->map->line,
                         "missing required key ack, such as ack: {name: \"{file_name}.ack\"}");
    }
    return dir != NULL ||
           yaml_fail(
               in->r, in->map->line,
               "missing required key receipt_dir, the directory where the bank writes its acknowledgments");
}

static bool check_totals_file(const struct key_input *in)
{
    static const char *const lines[] = {"FILE {file_name}", "ENTRIES {entries}", "DEBITS {debit}",
                                        "CREDITS {credit}", "ENTRY HASH {hash}"};
    struct endpoint_settings *e = in->object;

    if (e->confirm_with != CONFIRM_WITH_TOTALS_FILE) {
        return in->node == NULL ||
               yaml_fail(in->r, in->node->line, "totals_file is allowed only with confirm_with: totals-file");
    }
    if (e->totals_name.n == 0) {
        e->totals_name = span_str("{file_name}.totals");
    }
    if (e->totals_lines_count == 0) {
        e->totals_lines_count = sizeof lines / sizeof lines[0];
        e->totals_lines = arena_array(in->r->arena, e->totals_lines_count, sizeof *e->totals_lines);
        for (size_t i = 0; i < e->totals_lines_count; i++) {
            e->totals_lines[i] = span_str(lines[i]);
        }
    }
    return true;
}

#define ROWS_AS_KEYS
#include "proto/settings/endpoint.def"
