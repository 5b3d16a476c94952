/** Compares replicas by digest, for the scrubber and for VerifyReplicas. Must not know the transport. */
@NullMarked
package io.flotilla.broker.replication.verification;

import org.jspecify.annotations.NullMarked;
