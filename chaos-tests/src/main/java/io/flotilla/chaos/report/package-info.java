/** Renders a checked history as HTML. Depends on no cluster, and does not affect the verdict. */
@NullMarked
package io.flotilla.chaos.report;

import org.jspecify.annotations.NullMarked;
