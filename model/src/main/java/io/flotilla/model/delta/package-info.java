/** Metadata records and deltas, and how they are applied to an image. Knows no storage format. */
@NullMarked
package io.flotilla.model.delta;

import org.jspecify.annotations.NullMarked;
