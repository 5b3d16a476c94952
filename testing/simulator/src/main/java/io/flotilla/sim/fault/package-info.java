/** The faults that a run can inject, and the tracking of the data loss that they cause. */
@NullMarked
package io.flotilla.sim.fault;

import org.jspecify.annotations.NullMarked;
