package io.flotilla.server.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.EventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class OnDemandEventLoopsTest {
    private int opened;
    private boolean exhausted;

    private final OnDemandEventLoops loops = new OnDemandEventLoops("test", 3, loop -> {
        if (exhausted) {
            throw new ChannelException("Too many open files");
        }
        opened++;
        return NioIoHandler.newFactory().newHandler(loop);
    });

    @AfterEach
    void shutDown() {
        var unused = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void successiveConnectionsShareOneLoop() {
        for (int i = 0; i < 5; i++) {
            connect().close().syncUninterruptibly();
        }

        assertThat(opened).isEqualTo(1);
    }

    @Test
    void simultaneousConnectionsSpreadEvenlyAndAllLoopsShutDown() {
        List<EventLoop> assigned =
                Stream.generate(this::connect).limit(6).map(Channel::eventLoop).toList();

        assertThat(assigned.subList(0, 3)).doesNotHaveDuplicates().isEqualTo(assigned.subList(3, 6));
        shutDown();
        assigned.forEach(loop -> assertThat(loop.terminationFuture()).succeedsWithin(Duration.ofSeconds(30)));
    }

    @Test
    void connectionSharesALoopWhileDescriptorsAreExhausted() {
        EventLoop first = connect().eventLoop();

        exhausted = true;
        assertThat((Object) connect().eventLoop()).isSameAs(first);
        exhausted = false;
        assertThat((Object) connect().eventLoop()).isNotSameAs(first);
    }

    private Channel connect() {
        return loops.register(new NioSocketChannel()).syncUninterruptibly().channel();
    }
}
