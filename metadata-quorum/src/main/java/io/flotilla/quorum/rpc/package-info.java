/**
 * The controller's gRPC services, the active controller's loop, and command submission to the quorum. Metadata
 * decisions belong in {@code quorum.command}.
 */
@NullMarked
package io.flotilla.quorum.rpc;

import org.jspecify.annotations.NullMarked;
