/**
 * Compresses and decompresses payloads, in the framings that Kafka's clients use. Knows nothing of the records in them.
 */
@NullMarked
package io.flotilla.model.record.compress;

import org.jspecify.annotations.NullMarked;
