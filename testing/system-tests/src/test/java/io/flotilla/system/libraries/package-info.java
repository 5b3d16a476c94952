/** The Python and Node libraries, run as separate programs. Needs scripts/dev/check-examples.sh. */
@NullMarked
package io.flotilla.system.libraries;

import org.jspecify.annotations.NullMarked;
