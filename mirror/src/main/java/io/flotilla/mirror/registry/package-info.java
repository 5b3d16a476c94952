/** Copies one subject of a schema registry, or compares it with its copy. Blocks. Knows nothing of HTTP or records. */
@NullMarked
package io.flotilla.mirror.registry;

import org.jspecify.annotations.NullMarked;
