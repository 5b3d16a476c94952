package io.flotilla.kafka.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ThrottleTimesTest {
    @ParameterizedTest
    @EnumSource
    void everyResponseThatHasTheFieldCarriesItAndTheOthersCanStillBeWritten(SupportedApi api) {
        for (short version = api.key().messageType.lowestSupportedVersion();
                version <= api.advertised().maxVersion();
                version++) {
            ApiMessage response = api.key().messageType.newResponse();
            boolean hasField = api.key().messageType.responseSchemas()[version].get("throttle_time_ms") != null;

            ThrottleTimes.set(response, TimeUnit.MILLISECONDS.toNanos(7));

            var bytes = MessageUtil.toByteBufferAccessor(response, version);
            assertThat(AbstractResponse.parseResponse(api.key(), bytes, version).throttleTimeMs())
                    .as("version %d", version)
                    .isEqualTo(hasField ? 7 : 0);
        }
    }
}
