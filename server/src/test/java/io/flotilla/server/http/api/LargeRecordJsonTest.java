package io.flotilla.server.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.ReadResponse;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LargeRecordJsonTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void chunksConcatenateToTheUnchunkedJson(boolean base64) {
        ByteString binary = ByteString.fromHex("ff00".repeat(40_000));
        ConsumedRecord record = ConsumedRecord.newBuilder()
                .setPartition(2)
                .setOffset(7)
                .setKey(binary)
                .setValue(ByteString.copyFromUtf8("账\"é\n".repeat(200_000)))
                .addHeaders(Header.getDefaultInstance())
                .addHeaders(Header.newBuilder().setKey("单\u0001".repeat(30_000)).setValue(ByteString.EMPTY))
                .addHeaders(Header.newBuilder().setKey("h").setValue(binary))
                .build();

        List<ByteString> pieces = Lists.newArrayList(
                LargeRecordJson.of(ReadResponse.newBuilder().addRecords(record).build(), base64)
                        .orElseThrow());

        assertThat(pieces).allMatch(piece -> piece.size() < 200_000);
        assertThat(ByteString.copyFrom(pieces).toStringUtf8())
                .isEqualTo(RecordJson.encode(List.of(record), base64).toStringUtf8());
    }
}
