/**
 * The records in a batch's payload, in both encodings: reads, builds, validates and rewrites them. Readers and writers
 * share a package because the writers copy straight from a reader's fields. Knows nothing of logs or requests.
 */
@NullMarked
package io.flotilla.model.record.payload;

import org.jspecify.annotations.NullMarked;
