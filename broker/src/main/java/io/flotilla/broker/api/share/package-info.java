/** The request layer of share groups. Knows no transport. */
@NullMarked
package io.flotilla.broker.api.share;

import org.jspecify.annotations.NullMarked;
