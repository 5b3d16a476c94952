/** Finds out which records a change would delete, and which the trash keeps. It asks through an admin client. */
@NullMarked
package io.flotilla.server.retention;

import org.jspecify.annotations.NullMarked;
