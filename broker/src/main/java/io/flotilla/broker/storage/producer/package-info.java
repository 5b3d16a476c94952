/** Idempotent producer state and sequence validation. Does no I/O and knows nothing of segments or logs. */
@NullMarked
package io.flotilla.broker.storage.producer;

import org.jspecify.annotations.NullMarked;
