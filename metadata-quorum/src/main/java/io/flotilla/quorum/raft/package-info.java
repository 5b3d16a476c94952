/**
 * One Raft group on Apache Ratis that replicates a {@link io.flotilla.quorum.log.ReplicatedCore}. Only this package and
 * its subpackages import Ratis.
 *
 * <p>Must not know topics, brokers or commands: it carries bytes. The process provides its pools and timers.
 */
@NullMarked
package io.flotilla.quorum.raft;

import org.jspecify.annotations.NullMarked;
