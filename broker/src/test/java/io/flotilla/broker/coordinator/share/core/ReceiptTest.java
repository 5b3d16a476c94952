package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.GROUP;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.PartitionId;
import org.junit.jupiter.api.Test;

class ReceiptTest {
    private final Receipt receipt = new Receipt(new PartitionId(TOPIC, 3), 5, 7, Receipt.hash(GROUP));

    @Test
    void receiptNamesItsDeliveryAndItsGroup() {
        assertThat(Receipt.decode(receipt.at(6).encode()))
                .contains(new Receipt(new PartitionId(TOPIC, 3), 6, 7, Receipt.hash(GROUP)));
        assertThat(receipt.groupHash()).isNotEqualTo(Receipt.hash("others"));
    }

    @Test
    void alteredTextIsNoReceipt() {
        String text = receipt.encode();

        for (int i = 0; i < text.length(); i++) {
            for (char other : new char[] {text.charAt(i) == 'A' ? 'B' : 'A', '!'}) {
                assertThat(Receipt.decode(text.substring(0, i) + other + text.substring(i + 1)))
                        .isEmpty();
            }
            assertThat(Receipt.decode(text.substring(0, i))).isEmpty();
        }
    }
}
