/** Parses and strictly validates server.properties, and gives each component its own small record. Starts nothing. */
@NullMarked
package io.flotilla.server.config;

import org.jspecify.annotations.NullMarked;
