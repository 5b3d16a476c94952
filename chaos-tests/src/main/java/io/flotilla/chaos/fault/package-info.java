/** Fault injection: one class per fault, run and recorded by the Nemesis. Knows neither scenarios nor the checker. */
@NullMarked
package io.flotilla.chaos.fault;

import org.jspecify.annotations.NullMarked;
