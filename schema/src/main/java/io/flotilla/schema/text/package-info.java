/** Reads and writes JSON text within limits. It knows no schema format. */
@NullMarked
package io.flotilla.schema.text;

import org.jspecify.annotations.NullMarked;
