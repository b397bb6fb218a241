// Waits for each kind of timer, and prints its name, the elapsed seconds and what it was told.
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static volatile long told;
static sem_t done;
static time_t began;

static void on_signal(int number, siginfo_t *info, void *context) {
    (void)context;
    told = info->si_code == SI_TIMER ? info->si_value.sival_int : number;
}

static void on_thread(union sigval value) {
    told = value.sival_int;
    sem_post(&done);
}

static time_t now(void) {
    struct timespec it;
    clock_gettime(CLOCK_REALTIME, &it);
    return it.tv_sec;
}

static void report(const char *name) {
    printf("%s %ld %ld\n", name, now() - began, told);
    began = now();
}

static void arm(int how, int number, int value) {
    struct sigevent event = {.sigev_notify = how, .sigev_signo = number, .sigev_value = {value}};
    event.sigev_notify_function = on_thread;
    timer_t timer;
    timer_create(CLOCK_MONOTONIC, &event, &timer);
    timer_settime(timer, 0, &(struct itimerspec){.it_value = {2, 0}}, NULL);
}

static void await(int number, const char *name) {
    sigset_t set;
    siginfo_t info;
    sigemptyset(&set);
    sigaddset(&set, number);
    sigprocmask(SIG_BLOCK, &set, NULL);
    arm(SIGEV_SIGNAL, number, 9);
    while (sigtimedwait(&set, &info, &(struct timespec){0, 300000000}) < 0) {
    }
    on_signal(number, &info, NULL);
    report(name);
}

int main(void) {
    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO};
    sigaction(SIGALRM, &action, NULL);
    sigaction(SIGUSR1, &action, NULL);
    sem_init(&done, 0, 0);
    began = now();

    alarm(3);
    pause();
    report("alarm");
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {1, 0}}, NULL);
    sleep(9);
    report("setitimer");
    arm(SIGEV_SIGNAL, SIGUSR1, 7);
    pause();
    report("handler");
    arm(SIGEV_THREAD, 0, 8);
    sem_wait(&done);
    report("thread");
    await(SIGUSR2, "wait");
    await(SIGRTMIN, "real-time");

    int file = timerfd_create(CLOCK_REALTIME, 0), poller = epoll_create1(0);
    struct epoll_event event = {.events = EPOLLIN};
    epoll_ctl(poller, EPOLL_CTL_ADD, file, &event);
    timerfd_settime(file, TFD_TIMER_ABSTIME, &(struct itimerspec){{1, 0}, {began + 4, 0}}, NULL);
    told = epoll_wait(poller, &event, 1, -1);
    report("epoll");
    sleep(2);
    if (read(dup(file), (void *)&told, 8) == 8) report("overrun");
    if (read(file, (void *)&told, 8) == 8) report("read");
    timerfd_settime(file, 0, &(struct itimerspec){0}, NULL);
    told = epoll_wait(poller, &event, 1, 5000);
    report("disarmed");
    fflush(stdout);
    return getchar();
}
