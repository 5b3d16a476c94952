/** Avro schemas and records. It knows no other format. */
@NullMarked
package io.flotilla.schema.avro;

import org.jspecify.annotations.NullMarked;
