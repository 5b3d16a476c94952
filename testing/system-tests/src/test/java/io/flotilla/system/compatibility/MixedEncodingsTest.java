package io.flotilla.system.compatibility;

import java.util.List;
import org.junit.jupiter.api.Tag;

/** The clients of this build read a log of mixed encodings. {@link ReleasedClientsTest} adds the released clients. */
@Tag("process")
@Tag("ci")
class MixedEncodingsTest extends MixedEncodingsCases {
    @Override
    List<String> releases() {
        return List.of();
    }
}
