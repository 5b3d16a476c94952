/** Routes requests to coordinators and partition leaders. Must not know any specific coordinator. */
@NullMarked
package io.flotilla.broker.coordinator.routing;

import org.jspecify.annotations.NullMarked;
