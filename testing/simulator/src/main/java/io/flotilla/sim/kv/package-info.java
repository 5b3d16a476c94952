/**
 * Clients of the key-value store, and the checker of their histories. The chaos tests use them too.
 *
 * <ul>
 *   <li>{@code KvLinearizable}: reads, conditions and effects equal the model's, and no call sees an older revision
 *       than a call that ended before it.
 *   <li>{@code KvAppliedOnce}: a transaction is applied once if it succeeded, never if it failed for certain, and at
 *       most once otherwise.
 *   <li>{@code KvWatchComplete}: each update has exactly the changes between its revision and the one before.
 *   <li>{@code KvLockExclusive}: a token is returned or accepted only while it is the oldest in its queue.
 *   <li>{@code KvLeaseLasts}: no client sees a lease's key gone within the TTL after a successful renewal was sent.
 *   <li>{@code KvFenced}: a later epoch of a transactional id never has a lower token.
 *   <li>{@code KvAvailable}, {@code KvLeaseEnds}: after the faults, writes succeed, and the leases of dead clients end.
 * </ul>
 */
@NullMarked
package io.flotilla.sim.kv;

import org.jspecify.annotations.NullMarked;
