/** The benchmarks of work queues. */
@NullMarked
package io.flotilla.bench.queue;

import org.jspecify.annotations.NullMarked;
