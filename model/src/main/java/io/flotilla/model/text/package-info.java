/** Suggestions for mistyped names in error messages. Knows no other package. */
@NullMarked
package io.flotilla.model.text;

import org.jspecify.annotations.NullMarked;
