/** Checks the wall clock against the monotonic clock and other brokers. Must not know what data expires. */
@NullMarked
package io.flotilla.broker.membership.clock;

import org.jspecify.annotations.NullMarked;
