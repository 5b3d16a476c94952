/** Benchmarks that need their own peers or setup, such as a slow disk, a delayed link or a bucket. */
@NullMarked
package io.flotilla.bench.scenario;

import org.jspecify.annotations.NullMarked;
