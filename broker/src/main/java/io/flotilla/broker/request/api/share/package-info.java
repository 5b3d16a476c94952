/** The request layer of share groups. Knows no transport. */
@NullMarked
package io.flotilla.broker.request.api.share;

import org.jspecify.annotations.NullMarked;
