/** Pools that bound and reuse the memory of messages in flight. Must not know what the messages mean. */
@NullMarked
package io.flotilla.broker.loop.memory;

import org.jspecify.annotations.NullMarked;
