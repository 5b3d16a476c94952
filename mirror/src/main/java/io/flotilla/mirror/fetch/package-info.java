/** Copies the records of the mirrored partitions that this broker leads. Knows nothing of groups or promotion. */
@NullMarked
package io.flotilla.mirror.fetch;

import org.jspecify.annotations.NullMarked;
