/**
 * The clients that generate load and record their operations. They run in the driver container, and depend on neither
 * faults nor the checker.
 */
@NullMarked
package io.flotilla.chaos.workload;

import org.jspecify.annotations.NullMarked;
