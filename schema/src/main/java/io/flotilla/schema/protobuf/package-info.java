/** Protobuf schemas and messages. It knows no other format, and reads no files. */
@NullMarked
package io.flotilla.schema.protobuf;

import org.jspecify.annotations.NullMarked;
