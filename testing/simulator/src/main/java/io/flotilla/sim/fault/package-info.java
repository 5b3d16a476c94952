/** The faults that a run can inject, and the budget of data loss that they stay within. */
@NullMarked
package io.flotilla.sim.fault;

import org.jspecify.annotations.NullMarked;
