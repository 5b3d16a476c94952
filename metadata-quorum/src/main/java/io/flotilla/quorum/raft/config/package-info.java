/** The configuration of one quorum member: its identity, the voters, and timings. Knows nothing of Ratis. */
@NullMarked
package io.flotilla.quorum.raft.config;

import org.jspecify.annotations.NullMarked;
