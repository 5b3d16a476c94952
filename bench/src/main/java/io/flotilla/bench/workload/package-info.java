/** The named workloads, each of which runs on both systems. They know no command. */
@NullMarked
package io.flotilla.bench.workload;

import org.jspecify.annotations.NullMarked;
