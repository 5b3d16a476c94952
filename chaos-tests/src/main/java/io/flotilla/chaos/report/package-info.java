/** Presents a checked history. Knows no cluster and decides no verdict. */
@NullMarked
package io.flotilla.chaos.report;

import org.jspecify.annotations.NullMarked;
