/** Channels to other nodes, and requests to other brokers. Must not know what the requests mean. */
@NullMarked
package io.flotilla.broker.peer;

import org.jspecify.annotations.NullMarked;
