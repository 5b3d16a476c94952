/** The workloads, and the commands that compare the two systems on them. */
@NullMarked
package io.flotilla.bench.workload;

import org.jspecify.annotations.NullMarked;
