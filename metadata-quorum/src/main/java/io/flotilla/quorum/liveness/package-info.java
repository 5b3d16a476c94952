/**
 * Failure detection from heartbeats, probes and the time that is passed in. This is the leader's soft state: it returns
 * actions for its owner to carry out, and changes no metadata. Knows nothing of gRPC or Raft.
 */
@NullMarked
package io.flotilla.quorum.liveness;

import org.jspecify.annotations.NullMarked;
