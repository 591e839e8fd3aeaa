/* A token typed once: the browser gets a cookie for it, which no script can read and no other site can send. */
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "proto/settings/token.h"
#include "supervisor/http/http.h"
#include "supervisor/http/routes.h"
#include "supervisor/http/ui/session.h"
#include "supervisor/http/ui/views.h"

/* Nodes on one machine share their cookies, whatever their ports. */
#define COOKIE "shardgate-%s="

/* What the browser shows for this node; empty: nothing. */
static struct span shown(const struct http_visit *v)
{
    char name[NAME_SIZE_MAX + sizeof COOKIE];
    const char *all = http_header(v->x, "Cookie");
    size_t n = (size_t)snprintf(name, sizeof name, COOKIE, http_options_of(v)->node);
    while (all != NULL && *all != '\0') {
        size_t length = strcspn(all, ";");
        if (length > n && memcmp(all, name, n) == 0) {
            return span_of(all + n, length - n);
        }
        all += length;
        all += strspn(all, "; ");
    }
    return SPAN_NONE;
}

bool http_take_session(struct http_visit *v)
{
    struct span text = shown(v);
    const char *mode = http_header(v->x, "Sec-Fetch-Mode"); /* No "navigate" when the page's script asks. */
    bool is_person = mode == NULL || strcmp(mode, "navigate") == 0;
    const struct session *s =
        text.n == 0 ? NULL : sessions_find(http_sessions(v), text, v->x->who, is_person, http_now_ms(v));
    if (s == NULL) {
        return false;
    }
    v->has_session = true;
    v->session = s->id;
    (void)snprintf(v->who, sizeof v->who, "%s", s->who);
    return true;
}

void http_send_to_login(struct http_visit *v)
{
    http_give_location(v, "/ui/login");
}

static void give_form(struct http_visit *v, unsigned status, const char *why)
{
    struct bytes page = BYTES_NONE;
    ui_show_login(&page, why);
    http_give_page(v, status, &page);
}

void http_run_login_form(struct http_visit *v)
{
    give_form(v, 200, "");
}

static void set_cookie(struct http_visit *v, const char *value, const char *more)
{
    bool is_sealed;
    (void)http_is_secret(v, &is_sealed);
    v->cookie = arena_printf(&v->arena, COOKIE "%s; Path=/ui; HttpOnly; SameSite=Strict%s%s",
                             http_options_of(v)->node, value, is_sealed ? "; Secure" : "", more);
}

static void judged(struct http_visit *v, const struct reply *r, size_t number)
{
    uint8_t random[SESSION_RANDOM_BYTES];
    char value[SESSION_TEXT_SIZE];
    char why[256];
    (void)number;
    if (r->err == SG_REFUSED) {
        give_form(v, 401, span_cstr(r->text, why, sizeof why));
        return;
    }
    if (r->err != SG_OK) {
        http_give_reply(v, r);
        return;
    }
    CHECK(getrandom(random, sizeof random, 0) == (ssize_t)sizeof random);
    set_cookie(v, sessions_begin(http_sessions(v), random, v->who, v->x->who, http_now_ms(v), value), "");
    http_give_location(v, "/ui/");
}

void http_run_login(struct http_visit *v)
{
    const struct request login = {.kind = REQUEST_LOGIN};
    struct http_target form;
    struct token token;
    const char *why = "";
    bool is_sealed;

    if (!http_is_secret(v, &is_sealed)) {
        give_form(v, 403,
                  "Tokens from other machines require TLS, because an eavesdropper could reuse them. Revoke "
                  "this token, and add tls to the node file.");
        return;
    }
    if (!http_target_read_form(span_bytes(&v->x->body), &v->arena, &form, &why) || form.args_count != 1 ||
        !span_is(form.args[0].name, "token") || !token_read(form.args[0].value, &token)) {
        give_form(v, 401, "This is not a valid token. A token begins with sgt_ and has 81 characters.");
        return;
    }
    (void)token_caller(&token, v->who);
    http_ask(v, &login, judged, 0);
}

void http_run_logout(struct http_visit *v)
{
    if (v->has_session) {
        sessions_end(http_sessions(v), &v->session);
    }
    set_cookie(v, "", "; Max-Age=0");
    http_send_to_login(v);
}
