/** Clients that publish and read through StreamService. They know broker addresses, but no leaders. */
@NullMarked
package io.flotilla.sim.gateway;

import org.jspecify.annotations.NullMarked;
