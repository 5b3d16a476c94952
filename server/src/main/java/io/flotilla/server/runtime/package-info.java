/** A node's threads, and how it fails: at startup, or by halting. Knows no role. */
@NullMarked
package io.flotilla.server.runtime;

import org.jspecify.annotations.NullMarked;
