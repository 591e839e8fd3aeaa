file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c)

shardgate_layer(storage
    SOURCES ${sources}
    LINK proto PkgConfig::LMDB Threads::Threads)
