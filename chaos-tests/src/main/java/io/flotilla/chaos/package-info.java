/** The chaos command: runs fault scenarios against a real cluster and checks the results. */
@NullMarked
package io.flotilla.chaos;

import org.jspecify.annotations.NullMarked;
