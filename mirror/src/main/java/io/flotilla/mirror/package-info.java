/** The requests that administer mirrors. Knows nothing of gRPC. */
@NullMarked
package io.flotilla.mirror;

import org.jspecify.annotations.NullMarked;
