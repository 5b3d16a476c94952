/** The commands that run named workloads, on new clusters or as the rows of a table on shared ones. */
@NullMarked
package io.flotilla.bench.suite;

import org.jspecify.annotations.NullMarked;
