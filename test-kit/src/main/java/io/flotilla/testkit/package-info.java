/** The JUnit extension for applications. Only this package of the test kit is public API. */
@NullMarked
package io.flotilla.testkit;

import org.jspecify.annotations.NullMarked;
