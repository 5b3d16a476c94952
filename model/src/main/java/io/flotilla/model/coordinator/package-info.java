/**
 * The values that the coordinators' pure cores share with their runtime: records and quotas. Knows no specific
 * coordinator.
 */
@NullMarked
package io.flotilla.model.coordinator;

import org.jspecify.annotations.NullMarked;
