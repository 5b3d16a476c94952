/**
 * The invariants of the seeds in which the nodes' files differ. They restate docs/design/cluster-settings.md, and must
 * not call the product's code that decides or resolves a setting.
 *
 * <ul>
 *   <li>{@code StoredOnAgreement}: a stored value changes when the files agree, and only then. An omitted key never
 *       grants or deletes more, and a revocation in all files ends a dynamic default.
 *   <li>{@code SameOnEveryNode}: every node describes the cluster's values, and applies them to logs and permissions.
 *       It grants nothing that its own file has dropped.
 * </ul>
 *
 * <p>The values that delete records or offsets are never in every file. So the invariants of replication and
 * {@code NoEarlyExpiry} fail if one file has an effect.
 */
@NullMarked
package io.flotilla.sim.settings;

import org.jspecify.annotations.NullMarked;
