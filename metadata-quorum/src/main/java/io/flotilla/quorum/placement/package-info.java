/** Rack-aware, balanced replica placement, deterministic for a seed. Knows brokers, but not topics or logs. */
@NullMarked
package io.flotilla.quorum.placement;

import org.jspecify.annotations.NullMarked;
