/** JSON Schema. It knows no other format, and fetches nothing. */
@NullMarked
package io.flotilla.schema.json;

import org.jspecify.annotations.NullMarked;
