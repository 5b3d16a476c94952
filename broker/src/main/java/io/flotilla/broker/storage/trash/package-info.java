/** Keeps the segments that a mistake may have removed. Knows files and offsets, but no open log. */
@NullMarked
package io.flotilla.broker.storage.trash;

import org.jspecify.annotations.NullMarked;
