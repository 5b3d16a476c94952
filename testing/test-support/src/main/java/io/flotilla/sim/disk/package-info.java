/**
 * A deterministic in-memory disk that can lose unsynced data, tear writes, flip bits, fill up and fail. For the
 * simulator and tests; the product never uses it.
 */
@NullMarked
package io.flotilla.sim.disk;

import org.jspecify.annotations.NullMarked;
