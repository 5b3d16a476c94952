/** The producers and workers of share groups, and the invariants of docs/design/queues.md. */
@NullMarked
package io.flotilla.sim.queue;

import org.jspecify.annotations.NullMarked;
