/**
 * One Raft group on Apache Ratis that replicates a {@link io.flotilla.quorum.log.ReplicatedCore}. Only this package and
 * its subpackages import Ratis.
 *
 * <p>Must not know topics, brokers or commands: it carries bytes. The process provides its pools and timers.
 *
 * <p>These classes work around pitfalls of Ratis, and describe them: StoragePreflight, StorageSync and OpenSegment
 * (storage); OrderedAppends, QuorumRpc and Submissions (replication); ElectionTimeouts, JoiningVoter, StagedAddition,
 * RaftSettings and RaftNode (leadership); PeerAddresses, PeerReconnects and PeerNameResolverProvider (connections);
 * CoreStateMachine, Watchdog and RatisProcess (failures). StoredLog deletes a log that ends before its snapshot, since
 * its node could not lead. MetadataRaft limits commands to 1 MiB, since an oversized entry deposes every leader. Its
 * barrier commits a no-op, since a linearizable read does not prove that the node is still the leader.
 */
@NullMarked
package io.flotilla.quorum.raft;

import org.jspecify.annotations.NullMarked;
