/* One policy for memory in the whole program: proto/base/mem.h's. */
#ifndef SUPERVISOR_BASE_MEMORY_H
#define SUPERVISOR_BASE_MEMORY_H

/* libraft and jansson allocate by proto/base/mem.h from here on. By themselves they
 * go on without what they got no memory for: jansson with a document that lacks
 * a member. For programs, before anything else of these libraries; again is no
 * harm. libyaml and LMDB take no allocator; they report errors. */
void memory_begin(void);

/* For a node, whose loops must not stand still: what is freed stays with the process, up
 * to MEMORY_KEPT_MAX_BYTES a heap, and is used again. Before other threads start. */
void memory_keep(void);
/* Gives all free pages back to the system. Any thread; other threads wait in malloc meanwhile, up to tens of ms. */
void memory_return(void);

/* Between these two, on one thread, what anything frees is overwritten: for libraries that are given
 * a secret and leave copies of it behind. Any number of threads at once; not nested. Costs about
 * 50 us, and something for every free() of the process meanwhile. */
void memory_wipe_begin(void);
void memory_wipe_end(void);

#endif
