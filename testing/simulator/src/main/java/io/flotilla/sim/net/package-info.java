/** The simulated network's hosts and links: reachability and latency. Knows nothing of connections or messages. */
@NullMarked
package io.flotilla.sim.net;

import org.jspecify.annotations.NullMarked;
