/**
 * The client side of consumer groups: coordinator lookup, membership and committed offsets. Driven by one loop, with
 * the time as an argument; only {@code PollDeadline} is shared with the application thread. Must not depend on gRPC.
 */
@NullMarked
package io.flotilla.client.internal.group;

import org.jspecify.annotations.NullMarked;
