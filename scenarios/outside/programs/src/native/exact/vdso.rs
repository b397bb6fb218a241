//! A replacement for the vDSO, the library through which programs read the clock without a system
//! call.
//!
//! It exports `clock_gettime` and `gettimeofday`. They advance a virtual
//! clock in the process's own memory. Every 64th reading makes the real system call, so that a loop on
//! the clock still reaches a trap. C libraries fall back to system calls for the functions that it lacks.

/// The virtual nanoseconds that a trap or a reading of the clock takes.
pub(super) const TICK: u64 = 1024;

const NAMES: &[u8] = b"\0__vdso_clock_gettime\0LINUX_2.6\0__vdso_gettimeofday\0";
/// The offset of the second function in `NAMES`.
const SECOND_NAME: u64 = 32;
/// The offset of the version in `NAMES`, and its ELF hash. It also serves as the library's name.
const VERSION_NAME: u64 = 22;
const VERSION_HASH: u64 = 0x03AE_75F6;

// The offsets of the parts of the image.
const PROGRAM_HEADERS: u64 = 64;
const DYNAMIC: u64 = PROGRAM_HEADERS + 2 * 56;
const HASH: u64 = DYNAMIC + 9 * 16;
const SYMBOLS: u64 = HASH + 24;
const VERSIONS: u64 = SYMBOLS + 3 * 24;
const STRINGS: u64 = VERSIONS + 40;
const CODE: u64 = STRINGS + NAMES.len() as u64;

/// The rest of `clock_gettime(edi, rsi)`, after the clock's address has been loaded into `rcx`.
/// It answers only for the clocks 0, 1 and 4 to 7, which are the calendar and the monotonic ones.
const CLOCK_GETTIME: [&[u8]; 25] = [
    b"\x83\xFF\x07",             //        cmp edi, 7
    b"\x77\x39",                 //        ja trap
    b"\xB0\xF3",                 //        mov al, 0b11110011
    b"\x0F\xA3\xF8",             //        bt eax, edi
    b"\x73\x32",                 //        jnc trap
    b"\x48\x8B\x01",             //        mov rax, [rcx]
    b"\x48\x05\x00\x04\x00\x00", //        add rax, TICK
    b"\xF6\xC4\xFC",             //        test ah, 0xFC
    b"\x74\x24",                 //        jz trap
    b"\x48\x89\x01",             //        mov [rcx], rax
    b"\x85\xFF",                 //        test edi, edi (CLOCK_REALTIME)
    b"\x74\x05",                 //        jz wall
    b"\x83\xFF\x05",             //        cmp edi, CLOCK_REALTIME_COARSE
    b"\x75\x04",                 //        jne split
    b"\x48\x03\x41\x08",         // wall:  add rax, [rcx + 8]
    b"\x31\xD2",                 // split: xor edx, edx
    b"\xB9\x00\xCA\x9A\x3B",     //        mov ecx, 1000000000
    b"\x48\xF7\xF1",             //        div rcx
    b"\x48\x89\x06",             //        mov [rsi], rax
    b"\x48\x89\x56\x08",         //        mov [rsi + 8], rdx
    b"\x31\xC0",                 //        xor eax, eax
    b"\xC3",                     //        ret
    b"\xB8\xE4\x00\x00\x00",     // trap:  mov eax, SYS_clock_gettime
    b"\x0F\x05",                 //        syscall
    b"\xC3",                     //        ret
];

/// The rest of `gettimeofday(rdi, rsi)`, likewise.
const GETTIMEOFDAY: [&[u8]; 24] = [
    b"\x48\x8B\x01",             //        mov rax, [rcx]
    b"\x48\x05\x00\x04\x00\x00", //        add rax, TICK
    b"\xF6\xC4\xFC",             //        test ah, 0xFC
    b"\x74\x30",                 //        jz trap
    b"\x48\x85\xF6",             //        test rsi, rsi (the time zone)
    b"\x75\x2B",                 //        jnz trap
    b"\x48\x85\xFF",             //        test rdi, rdi
    b"\x74\x26",                 //        jz trap
    b"\x48\x89\x01",             //        mov [rcx], rax
    b"\x48\x03\x41\x08",         //        add rax, [rcx + 8]
    b"\x31\xD2",                 //        xor edx, edx
    b"\xB9\x00\xCA\x9A\x3B",     //        mov ecx, 1000000000
    b"\x48\xF7\xF1",             //        div rcx
    b"\x48\x89\x07",             //        mov [rdi], rax
    b"\x89\xD0",                 //        mov eax, edx
    b"\x31\xD2",                 //        xor edx, edx
    b"\xB9\xE8\x03\x00\x00",     //        mov ecx, 1000
    b"\xF7\xF1",                 //        div ecx
    b"\x48\x89\x47\x08",         //        mov [rdi + 8], rax
    b"\x31\xC0",                 //        xor eax, eax
    b"\xC3",                     //        ret
    b"\xB8\x60\x00\x00\x00",     // trap:  mov eax, SYS_gettimeofday
    b"\x0F\x05",                 //        syscall
    b"\xC3",                     //        ret
];

/// Returns an ELF shared object, as elf(5) describes it, that reads the clock at `clock_address`.
pub(super) fn image(clock_address: u64) -> Vec<u8> {
    let [first, second] = [&CLOCK_GETTIME[..], &GETTIMEOFDAY].map(|rest| {
        // The first instruction is `mov rcx, clock_address`.
        [
            b"\x48\xB9",
            &clock_address.to_le_bytes()[..],
            &rest.concat(),
        ]
        .concat()
    });
    let halves = |low: u64, high: u64| low | high << 32;
    let quarters = |a: u64, b: u64, c: u64, d: u64| halves(a | b << 16, c | d << 16);
    #[rustfmt::skip]
    let parts: [&[u64]; 11] = [
        // The file header: 64 bits, little-endian, a shared object for x86-64, two program headers.
        &[u64::from_le_bytes(*b"\x7FELF\x02\x01\x01\0"), 0, quarters(3, 62, 1, 0)],
        &[0, PROGRAM_HEADERS, 0, quarters(0, 0, 64, 56), quarters(2, 64, 0, 0)],
        // PT_LOAD, readable and executable, and PT_DYNAMIC, readable.
        &[halves(1, 5), 0, 0, 0, 4096, 4096, 4096],
        &[halves(2, 4), DYNAMIC, DYNAMIC, DYNAMIC, HASH - DYNAMIC, HASH - DYNAMIC, 8],
        // DT_HASH, DT_STRTAB, DT_SYMTAB, DT_STRSZ and DT_SYMENT.
        &[4, HASH, 5, STRINGS, 6, SYMBOLS, 10, CODE - STRINGS, 11, 24],
        // DT_SONAME, DT_VERDEF, DT_VERSYM and DT_NULL.
        &[14, VERSION_NAME, 0x6FFF_FFFC, VERSIONS, 0x6FFF_FFF0, VERSIONS + 28, 0, 0],
        // A hash table whose only bucket leads to symbol 1, and from there to symbol 2.
        &[halves(1, 3), halves(1, 0), 2],
        // The null symbol, and two global functions.
        &[0, 0, 0, quarters(1, 0, 0x12, 1), CODE, 0],
        &[quarters(SECOND_NAME, 0, 0x12, 1), CODE + first.len() as u64, 0],
        // The definition of version 2, without which Go crashes, and the versions of the symbols.
        &[quarters(1, 0, 2, 1), halves(VERSION_HASH, 20), halves(0, VERSION_NAME)],
        &[quarters(0, 0, 0, 2), 2],
    ];
    let mut image = Vec::from_iter(parts.concat().into_iter().flat_map(u64::to_le_bytes));
    image.extend(NAMES);
    image.extend(first);
    image.extend(second);
    image
}
