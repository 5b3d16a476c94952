/**
 * Parses schemas of every format. It knows nothing of subjects, brokers or the network.
 *
 * <p>Avro is converted to and from JSON by our own code, because the library wraps unions and overflows the stack on a
 * recursive record. So is JSON to Protobuf, because {@code JsonFormat} does not say where a mismatch is.
 */
@NullMarked
package io.flotilla.schema;

import org.jspecify.annotations.NullMarked;
