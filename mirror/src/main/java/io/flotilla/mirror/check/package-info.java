/** Lists what in a source would not work in this cluster. Blocks on a thread of its own, and changes nothing. */
@NullMarked
package io.flotilla.mirror.check;

import org.jspecify.annotations.NullMarked;
