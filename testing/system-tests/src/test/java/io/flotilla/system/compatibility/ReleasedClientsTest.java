package io.flotilla.system.compatibility;

import io.flotilla.system.support.Release;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** The Java client of every release reads what this build stores. */
@Tag("process")
class ReleasedClientsTest extends MixedEncodingsTest {
    @Override
    List<String> releases() {
        return Release.ALL;
    }
}
