/**
 * The health of the whole cluster, and the files of a bug report. Each node judges its own state, and the broker that
 * was asked adds the quorum and the metadata. Changes nothing, and knows nothing of how the roles start.
 *
 * <p>Any broker computes the health, because it matters most when there is no active controller. For the same reason,
 * the nodes' reports are not part of heartbeats or the metadata. The states of an application, such as a paused queue,
 * are only notes: a script that waits for a healthy cluster must not wait for them.
 */
@NullMarked
package io.flotilla.server.diagnostics;

import org.jspecify.annotations.NullMarked;
