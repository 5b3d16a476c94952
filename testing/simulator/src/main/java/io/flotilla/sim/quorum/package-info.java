/**
 * The simulated replacement for Raft: a linearizable metadata log with elections, lost and ambiguous submissions, lag,
 * snapshots and replay. It only orders commands; the real controller state applies them on every voter.
 */
@NullMarked
package io.flotilla.sim.quorum;

import org.jspecify.annotations.NullMarked;
