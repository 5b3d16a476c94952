/** Clients of the key-value store, and the checker of their histories. The chaos tests use them too. */
@NullMarked
package io.flotilla.sim.kv;

import org.jspecify.annotations.NullMarked;
