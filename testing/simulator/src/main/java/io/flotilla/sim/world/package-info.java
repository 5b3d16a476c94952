/**
 * Simulated time: one event queue, processes that can be killed and paused, their threads, and random generators
 * derived from one seed. Knows nothing of clusters.
 */
@NullMarked
package io.flotilla.sim.world;

import org.jspecify.annotations.NullMarked;
