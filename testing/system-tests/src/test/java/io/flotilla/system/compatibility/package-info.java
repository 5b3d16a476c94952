/** The data and clients of earlier releases, and logs with both record encodings. */
@NullMarked
package io.flotilla.system.compatibility;

import org.jspecify.annotations.NullMarked;
