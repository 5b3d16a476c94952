/** The caller, listener and deadline that accompany every request into decisions and commands. */
@NullMarked
package io.flotilla.model.call;

import org.jspecify.annotations.NullMarked;
