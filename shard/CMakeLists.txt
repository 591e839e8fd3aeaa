file(GLOB_RECURSE ach_sources CONFIGURE_DEPENDS ach/*.c)
file(GLOB_RECURSE state_sources CONFIGURE_DEPENDS state/*.c ports/poster.c)
file(GLOB engine_sources CONFIGURE_DEPENDS engine/*.c)
file(GLOB core_sources CONFIGURE_DEPENDS *.c duties/*.c upload/*.c replica/*.c ports/bank.c)

# What the state machine and the engine share; linked into tests of either.
shardgate_objects(shard_rows SOURCES ports/machine.c)
shardgate_objects(shard_ach SOURCES ${ach_sources})
shardgate_objects(shard_state SOURCES ${state_sources})
# Only the engine may include raft.h.
shardgate_objects(shard_engine SOURCES ${engine_sources} LINK shardgate_raft)
shardgate_objects(shard_core SOURCES ${core_sources})

shardgate_layer(shard
    OBJECTS shard_core shard_rows shard_engine shard_state shard_ach
    LINK storage proto $<BUILD_INTERFACE:$<LINK_ONLY:shardgate_raft>>
         $<INSTALL_INTERFACE:shardgate::raft>)
