/** Forwards admin requests to the active controller. Must not know the client protocols. */
@NullMarked
package io.flotilla.broker.membership.controller;

import org.jspecify.annotations.NullMarked;
