/**
 * The interface between the controller's pure state machine and Raft.
 *
 * <p>Knows nothing of Raft or topics: commands and replies are bytes. Implementations use no threads or clocks.
 */
@NullMarked
package io.flotilla.quorum.log;

import org.jspecify.annotations.NullMarked;
