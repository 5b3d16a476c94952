/** The cluster's metadata as one immutable value on persistent maps. Knows nothing of how it is stored or changed. */
@NullMarked
package io.flotilla.model.image;

import org.jspecify.annotations.NullMarked;
