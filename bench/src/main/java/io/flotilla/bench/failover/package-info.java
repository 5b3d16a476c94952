/** Repeated faults on one cluster under a steady load. */
@NullMarked
package io.flotilla.bench.failover;

import org.jspecify.annotations.NullMarked;
