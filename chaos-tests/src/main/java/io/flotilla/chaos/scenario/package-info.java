/** Defines the scenarios, and runs each from an empty cluster to a verdict. */
@NullMarked
package io.flotilla.chaos.scenario;

import org.jspecify.annotations.NullMarked;
