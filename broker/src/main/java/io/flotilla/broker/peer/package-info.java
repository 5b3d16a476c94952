/** Requests to other brokers and to the active controller. Must not know the request layer. */
@NullMarked
package io.flotilla.broker.peer;

import org.jspecify.annotations.NullMarked;
