/** An in-memory cluster that speaks the real protocol over loopback sockets, with fault injection. */
@NullMarked
package io.flotilla.client.fake;

import org.jspecify.annotations.NullMarked;
