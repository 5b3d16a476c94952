/** What every benchmark runs on: rounds, sampling, medians and results. It knows no particular workload. */
@NullMarked
package io.flotilla.bench.runner;

import org.jspecify.annotations.NullMarked;
