/** Turns recorded results into a table and plots. Starts no cluster. */
@NullMarked
package io.flotilla.bench.report;

import org.jspecify.annotations.NullMarked;
