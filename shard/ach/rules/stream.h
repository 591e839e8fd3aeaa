/* Several ways into one bank (settings: streams).
 *
 * A payment belongs to the first stream that takes it, by what it says itself: its originator, side and SEC code,
 * and whether it may go the same day. That is decided once, as it is accepted. A file has payments of one stream, and is
 * made and sent by that stream's settings; modifiers, trace numbers and names are one sequence of the routing
 * number, whatever the stream. A shard without streams is one way itself: all of this says so with NULL and empty names. */
#ifndef SHARD_ACH_RULES_STREAM_H
#define SHARD_ACH_RULES_STREAM_H

#include "proto/settings/settings.h"
#include "proto/transfer.h"

/* NULL: there is none of this name. */
const struct stream_settings *stream_find(const struct shard_settings *s, struct span name);

/* The one that t goes with. accepted: the stream that it was accepted for, which it keeps as long as there is one of that
 * name; empty: none. */
const struct stream_settings *stream_of(const struct settings *s, struct span accepted,
                                        const struct transfer *t);

/* Do the files of this window have payments of the stream (or NULL)? One that is closed by hand, under no name of
 * the settings, has those of all. */
bool stream_has_window(const struct shard_settings *s, const struct stream_settings *stream,
                       struct span window);

/* Make them those by which the stream's files are made and sent: s->shard and s->endpoint have its own way, and s->stream
 * its name. Of one that stays there is no endpoint but its name. false: there is no such stream, and nothing has changed. An
 * empty name is that of a shard without streams. */
MUST_USE bool stream_take(struct settings *s, struct span name);

/* What payments must have in common to go in one file, where the stream (taken by stream_take()) keeps apart what came
 * apart, or t keeps its trace number: the id of the NACHA file that t was handed in with, or else its originator. Borrowed from t; empty: nothing. */
struct span stream_lot(const struct settings *s, const struct transfer *t);

/* Endpoints that the streams name, each once and without the shard's own. Returns how many. */
size_t stream_endpoints(const struct shard_settings *s, struct span out[STREAMS_MAX]);

#endif
