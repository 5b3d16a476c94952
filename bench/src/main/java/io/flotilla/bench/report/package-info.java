/** Turns recorded results into a table. Starts no cluster. */
@NullMarked
package io.flotilla.bench.report;

import org.jspecify.annotations.NullMarked;
