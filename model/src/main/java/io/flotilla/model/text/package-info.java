/** Suggestions for mistyped names, and the size of regular expressions. Knows no other package. */
@NullMarked
package io.flotilla.model.text;

import org.jspecify.annotations.NullMarked;
