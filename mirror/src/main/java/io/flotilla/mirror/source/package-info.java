/** Connections to the source of a mirror. Knows nothing of this cluster's topics or logs. */
@NullMarked
package io.flotilla.mirror.source;

import org.jspecify.annotations.NullMarked;
