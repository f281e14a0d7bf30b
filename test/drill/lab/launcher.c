// Runs the executable PROGRAM in this process, as the kernel would. After an exec, /proc/PID/exe
// would name PROGRAM, and the product would no longer see which release is running.
#include <elf.h>
#include <err.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

struct loaded {
  size_t base, entry, headers, header_count;
  const char *interpreter;
};

static char *map(size_t address, size_t size, int protection, int flags, int file, size_t offset) {
  char *mapped = mmap((void *)address, size, protection, MAP_PRIVATE | flags, file, offset);
  if (mapped == MAP_FAILED) err(127, "mmap");
  return mapped;
}

static struct loaded load(const char *path) {
  size_t page = getpagesize(), end = 0;
  int file = open(path, O_RDONLY);
  if (file < 0) err(127, "%s", path);
  Elf64_Ehdr *elf = (void *)map(0, page, PROT_READ, 0, file, 0);
  Elf64_Phdr *first = (void *)((char *)elf + elf->e_phoff), *last = first + elf->e_phnum - 1;
  for (Elf64_Phdr *one = first; one <= last; one++)
    if (one->p_type == PT_LOAD) end = one->p_vaddr + one->p_memsz;
  size_t base = elf->e_type == ET_DYN ? (size_t)map(0, end, PROT_NONE, MAP_ANONYMOUS, -1, 0) : 0;

  struct loaded loaded = {.base = base, .entry = base + elf->e_entry, .header_count = elf->e_phnum};
  for (Elf64_Phdr *one = first; one <= last; one++) {
    size_t address = base + one->p_vaddr, lead = address % page, filled = address + one->p_filesz;
    if (one->p_type == PT_PHDR) loaded.headers = address;
    if (one->p_type == PT_INTERP) loaded.interpreter = (char *)address;
    if (one->p_type != PT_LOAD) continue;
    int protection = PROT_READ | (one->p_flags & PF_W ? PROT_WRITE : 0) | (one->p_flags & PF_X ? PROT_EXEC : 0);
    map(address - lead, lead + one->p_memsz, protection, MAP_FIXED | MAP_ANONYMOUS, -1, 0);
    map(address - lead, lead + one->p_filesz, protection, MAP_FIXED, file, one->p_offset - lead);
    // The variables that start as zero begin in the file's last page.
    if (one->p_memsz > one->p_filesz) memset((void *)filled, 0, -filled % page);
  }
  close(file);
  return loaded;
}

int main(int count, char **arguments, char **environment) {
  struct loaded program = load(PROGRAM);
  struct loaded linker = program.interpreter ? load(program.interpreter) : program;
  while (*environment) environment++;
  for (Elf64_auxv_t *fact = (void *)(environment + 1); fact->a_type != AT_NULL; fact++) {
    if (fact->a_type == AT_PHDR) fact->a_un.a_val = program.headers;
    if (fact->a_type == AT_PHNUM) fact->a_un.a_val = program.header_count;
    if (fact->a_type == AT_ENTRY) fact->a_un.a_val = program.entry;
    if (fact->a_type == AT_BASE) fact->a_un.a_val = linker.base;
  }
  // The stack that the kernel made begins with the count of the arguments.
#ifdef __aarch64__
  __asm__ volatile("mov sp, %0; br %1" ::"r"(arguments - 1), "r"(linker.entry) : "memory");
#else
  __asm__ volatile("mov %0, %%rsp; jmp *%1" ::"r"(arguments - 1), "r"(linker.entry) : "memory");
#endif
}
