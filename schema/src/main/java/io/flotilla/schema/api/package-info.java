/** What the three schema formats have in common. It knows none of them. */
@NullMarked
package io.flotilla.schema.api;

import org.jspecify.annotations.NullMarked;
