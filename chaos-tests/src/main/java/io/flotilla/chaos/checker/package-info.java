/**
 * Checks a history for lost, duplicated, reordered and phantom records, and that the run was not vacuous. The checks
 * are those of Jepsen's Kafka workload, one pass each. Depends on no cluster, clock or fault.
 */
@NullMarked
package io.flotilla.chaos.checker;

import org.jspecify.annotations.NullMarked;
