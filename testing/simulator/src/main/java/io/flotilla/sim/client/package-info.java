/**
 * Clients of the simulated cluster: the real producer and consumer cores on simulated threads and gRPC calls, and an
 * operator that creates and deletes topics. They report their responses to the invariant checks.
 */
@NullMarked
package io.flotilla.sim.client;

import org.jspecify.annotations.NullMarked;
