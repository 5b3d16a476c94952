/** The load generators, which run in separate processes. */
@NullMarked
package io.flotilla.bench.drive;

import org.jspecify.annotations.NullMarked;
