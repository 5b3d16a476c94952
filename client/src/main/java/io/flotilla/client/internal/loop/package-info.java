/** The thread that owns a client's state. Must not depend on the code that it runs. */
@NullMarked
package io.flotilla.client.internal.loop;

import org.jspecify.annotations.NullMarked;
